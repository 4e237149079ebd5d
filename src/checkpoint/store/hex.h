// Formats hashes as hexadecimal text. Used for the manifest's header and for
// the file names in KeptPrograms.
#ifndef SSI_CHECKPOINT_STORE_HEX_H_
#define SSI_CHECKPOINT_STORE_HEX_H_

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace ssi::checkpoint {

// Bytes as lower-case hexadecimal digits.
inline std::string ToHex(std::string_view bytes) {
  std::string text;
  for (char byte : bytes) {
    text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  }
  return text;
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_HEX_H_
