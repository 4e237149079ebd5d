#include "remote/bulk_link_table.h"

#include <utility>

#include <spdlog/spdlog.h>

namespace ssi {

Result<std::shared_ptr<migration::BulkLink>> BulkLinkTable::Get(
    std::uint64_t number) {
  // Far more than home has migrations under way.
  constexpr std::size_t kMaxBulkLinks = 65536;
  if (links_.size() >= kMaxBulkLinks && !links_.contains(number)) {
    return Fail(ErrorCode::kProtocol, "too many bulk connections ({})",
                links_.size());
  }
  auto& link = links_[number];
  if (!link) {
    link = std::make_shared<migration::BulkLink>(loop_);
  }
  return link;
}

Status BulkLinkTable::Connect(std::uint64_t number, UniqueFd socket,
                              const proto::TlsContext& context) {
  SSI_ASSIGN(auto link, Get(number));
  if (link->Good()) {
    return Fail(ErrorCode::kDenied, "bulk connection {} already exists",
                number);
  }
  SSI_ASSIGN(auto stream,
             proto::BulkStream::Server(std::move(socket), context));
  link->Open(std::move(stream), [number](const Status& status) {
    if (!status) {
      spdlog::warn("bulk connection {}: {}", number, status.error().message);
    }
  });
  return {};
}

}  // namespace ssi
