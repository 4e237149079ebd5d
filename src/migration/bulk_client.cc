#include "migration/bulk_client.h"

#include <utility>

namespace ssi::migration {

BulkClient::BulkClient(Loop& loop, const wire::SessionOpened& where,
                       proto::Purpose purpose,
                       std::function<void(Status)> ready)
    : link_(loop), report_(std::move(ready)) {
  dial_ =
      std::make_unique<proto::Dial>(loop, where, purpose, [this](auto dialed) {
        if (dialed) {
          Open(*std::move(dialed));
        } else {
          Report(std::unexpected(dialed.error()));
        }
      });
}

void BulkClient::Open(proto::Dial::Dialed dialed) {
  auto stream =
      proto::BulkStream::Client(std::move(dialed.socket), dialed.context);
  if (!stream) {
    Report(std::unexpected(stream.error()));
    return;
  }
  link_.Open(*std::move(stream),
             [this](Status status) { Report(std::move(status)); });
}

void BulkClient::Report(Status status) {
  // The callback may destroy this object.
  auto report = std::move(report_);
  report(std::move(status));
}

}  // namespace ssi::migration
