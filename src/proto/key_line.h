// Encodes a key as a line of hex digits for transfer through a pipe. Used by
// `ssictl up` to hand the cluster key to `ssid --key -`.
#ifndef SSI_PROTO_KEY_LINE_H_
#define SSI_PROTO_KEY_LINE_H_

#include <string>

#include "proto/key.h"

namespace ssi::proto {

// Returns the key in key file format, with the newline. The result is secret.
std::string KeyLine(const Key& key);

// Does not read past the line, so the sender may keep the pipe open. `name`
// labels error messages, which never quote the input.
Result<Key> ReadKeyLine(int fd, const std::string& name);

}  // namespace ssi::proto

#endif  // SSI_PROTO_KEY_LINE_H_
