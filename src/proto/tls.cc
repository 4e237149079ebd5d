#include "proto/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "proto/tls_session.h"

namespace ssi::proto {

namespace {

// Sets all protocol options explicitly, because the machine's openssl.cnf can
// change the defaults.
bool Restrict(SSL_CTX* context) {
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_NO_RENEGOTIATION);
  // Without SSL_OP_ALLOW_NO_DHE_KEX a PSK is only used with psk_dhe_ke.
  SSL_CTX_clear_options(context, SSL_OP_ALLOW_NO_DHE_KEX);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_read_ahead(context, 1);
  return SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
         SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1 &&
         SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") == 1 &&
         SSL_CTX_set1_groups_list(context, "X25519:P-256") == 1 &&
         SSL_CTX_set_num_tickets(context, 0) == 1 &&
         SSL_CTX_set_max_early_data(context, 0) == 1 &&
         SSL_CTX_set_recv_max_early_data(context, 0) == 1;
}

// Returns null on failure.
SSL_CTX* MakeContext() {
  // Skip the legacy cipher name tables, which take a fifth of the startup time.
  OPENSSL_init_crypto(
      OPENSSL_INIT_NO_ADD_ALL_CIPHERS | OPENSSL_INIT_NO_ADD_ALL_DIGESTS,
      nullptr);
  SSL_CTX* context = SSL_CTX_new(TLS_method());
  if (context == nullptr || !Restrict(context)) {
    SSL_CTX_free(context);
    return nullptr;
  }
  SSL_CTX_set_psk_use_session_callback(context, &TlsSession::UsePsk);
  SSL_CTX_set_psk_find_session_callback(context, &TlsSession::FindPsk);
  return context;
}

// All keys share one SSL_CTX, because creating one takes 0.4 ms. Each session
// supplies its own key.
SSL_CTX* TheContext() {
  static SSL_CTX* const context = MakeContext();
  return context;
}

}  // namespace

Result<TlsContext> TlsContext::Make(const Key& key, std::string identity,
                                    std::string key_name) {
  ERR_clear_error();
  if (TheContext() == nullptr) {
    return Fail(ErrorCode::kUnsupported, "OpenSSL cannot do TLS 1.3: {}",
                TakeOpenSslErrors());
  }
  // Derive the PSK, so that the raw key is never used for two purposes (RFC
  // 9257 sections 4.2 and 5).
  Key psk = key.Derive("tls psk " + identity);
  return TlsContext(std::make_shared<const Shared>(Shared{
      TheContext(), std::move(psk), std::move(identity), std::move(key_name)}));
}

void PrepareTls() {
  (void)TheContext();
}

std::string TakeOpenSslErrors() {
  std::string text;
  while (unsigned long code = ERR_get_error()) {
    const char* reason = ERR_reason_error_string(code);
    text += text.empty() ? "" : ", ";
    text += reason != nullptr ? std::string(reason)
                              : fmt::format("OpenSSL error {:#x}", code);
  }
  return text.empty() ? "no reason given" : text;
}

}  // namespace ssi::proto
