#include "base/utf8.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace ssi {

namespace {

// Returns the length in bytes of the first character of `text`, or 0 if it is
// invalid (RFC 3629).
std::size_t FirstCharacter(std::string_view text) {
  auto byte = [text](std::size_t i) -> unsigned {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0;
  };
  unsigned first = byte(0);
  std::size_t size = first < 0x80                    ? 1
                     : first >= 0xC2 && first < 0xE0 ? 2
                     : first >= 0xE0 && first < 0xF0 ? 3
                     : first >= 0xF0 && first < 0xF5 ? 4
                                                     : 0;
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xC0U) != 0x80) {
      return 0;
    }
  }
  bool wrong =
      (first == 0xE0 && byte(1) < 0xA0) || (first == 0xED && byte(1) >= 0xA0) ||
      (first == 0xF0 && byte(1) < 0x90) || (first == 0xF4 && byte(1) >= 0x90);
  return wrong ? 0 : size;
}

}  // namespace

std::string ValidUtf8(std::string text) {
  for (std::size_t at = 0; at < text.size();) {
    std::size_t size = FirstCharacter(std::string_view(text).substr(at));
    if (size == 0) {
      text[at] = '?';
    }
    at += std::max<std::size_t>(1, size);
  }
  return text;
}

}  // namespace ssi
