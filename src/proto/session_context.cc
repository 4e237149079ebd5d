#include "proto/session_context.h"

#include <algorithm>

#include "proto/preamble.h"

namespace ssi {

Result<proto::TlsContext> ContextOf(const wire::GuestConnection& connection,
                                    const proto::Key& key) {
  proto::Preamble preamble;
  if (connection.session().size() != preamble.session.size()) {
    return Fail(ErrorCode::kProtocol, "connection without a valid session");
  }
  preamble.version = static_cast<std::uint16_t>(connection.version());
  preamble.purpose = PurposeOf(connection);
  preamble.number = connection.number();
  std::copy_n(reinterpret_cast<const std::byte*>(connection.session().data()),
              preamble.session.size(), preamble.session.begin());
  return proto::TlsContext::Make(key, proto::TlsIdentity(preamble),
                                 "session key");
}

}  // namespace ssi
