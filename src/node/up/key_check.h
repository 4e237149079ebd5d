// Tests with a TLS handshake whether a running ssid has a given cluster key.
// Used by home.cc and node_command.cc before reusing that ssid.
#ifndef SSI_NODE_UP_KEY_CHECK_H_
#define SSI_NODE_UP_KEY_CHECK_H_

#include <string>

#include "base/result.h"
#include "proto/key.h"

namespace ssi::up {

// `address` is the address reported by the local ssid. Sends nothing after the
// handshake. Fails with kDenied if the key differs; other errors are
// inconclusive.
Status CheckKeyOf(const std::string& address, const proto::Key& key);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_KEY_CHECK_H_
