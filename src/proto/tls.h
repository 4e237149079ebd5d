// OpenSSL configuration for TLS 1.3 with a pre-shared key, the only mode that
// ssi uses. Every Channel and BulkStream is created from a TlsContext.
#ifndef SSI_PROTO_TLS_H_
#define SSI_PROTO_TLS_H_

#include <memory>
#include <string>

#include <openssl/types.h>

#include "base/result.h"
#include "proto/key.h"

namespace ssi::proto {

// An external PSK (RFC 8446 section 4.2.11) and its identity, on which both
// ends must agree. Allows only psk_dhe_ke with TLS_AES_128_GCM_SHA256: no
// certificates, tickets, early data, resumption, renegotiation or compression.
//
// Copies are cheap and share one SSL_CTX. One context serves any number of
// connections, as client and as server. Immutable, so any thread may use it.
class TlsContext {
 public:
  // Derives the PSK from `key` and `identity` (see TlsIdentity in preamble.h).
  // The identity is visible on the wire. `key_name` is used in error messages,
  // as in "the peer has another cluster key".
  static Result<TlsContext> Make(const Key& key, std::string identity,
                                 std::string key_name = "cluster key");

 private:
  friend class TlsSession;
  struct Shared;

  explicit TlsContext(std::shared_ptr<const Shared> shared)
      : shared_(std::move(shared)) {}

  std::shared_ptr<const Shared> shared_;
};

// Drains this thread's OpenSSL error queue and returns it as text.
std::string TakeOpenSslErrors();

// Initializes OpenSSL now, which would otherwise add 1 to 2 ms to its first
// use.
void PrepareTls();

}  // namespace ssi::proto

#endif  // SSI_PROTO_TLS_H_
