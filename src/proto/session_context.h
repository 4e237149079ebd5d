// Builds the TLS context for a connection that the daemon has accepted and
// passed on. Used by the guest supervisor, the job host and the file host.
#ifndef SSI_PROTO_SESSION_CONTEXT_H_
#define SSI_PROTO_SESSION_CONTEXT_H_

#include "base/result.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "proto/preamble.h"
#include "proto/tls.h"

namespace ssi {

inline proto::Purpose PurposeOf(const wire::GuestConnection& connection) {
  return static_cast<proto::Purpose>(connection.purpose());
}

// `key` is the session key.
Result<proto::TlsContext> ContextOf(const wire::GuestConnection& connection,
                                    const proto::Key& key);

}  // namespace ssi

#endif  // SSI_PROTO_SESSION_CONTEXT_H_
