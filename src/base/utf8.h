// UTF-8 sanitizer for error texts and protocol messages. Paths and program
// names may contain arbitrary bytes, but protobuf rejects a message with
// invalid UTF-8 in a string field.
#ifndef SSI_BASE_UTF8_H_
#define SSI_BASE_UTF8_H_

#include <string>

namespace ssi {

// Returns `text` with each byte that is not valid UTF-8 (RFC 3629) replaced by
// a question mark.
std::string ValidUtf8(std::string text);

}  // namespace ssi

#endif  // SSI_BASE_UTF8_H_
