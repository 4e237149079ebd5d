#include "base/printable.h"

#include <cstddef>

namespace ssi {

std::string Printable(std::string_view text, char replacement) {
  std::string clean(text);
  for (std::size_t i = 0; i < clean.size(); ++i) {
    const auto byte = static_cast<unsigned char>(clean[i]);
    // The C1 control characters are C2 80 to C2 9F in UTF-8.
    const bool is_c1 = i > 0 &&
                       static_cast<unsigned char>(clean[i - 1]) == 0xC2 &&
                       byte >= 0x80 && byte < 0xA0;
    if (is_c1) {
      clean[i - 1] = replacement;
    }
    if (is_c1 || byte < 0x20 || byte == 0x7F) {
      clean[i] = replacement;
    }
  }
  return clean;
}

std::string PrintableLines(std::string_view text) {
  std::string clean = Printable(text);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\n' || text[i] == '\t') {
      clean[i] = text[i];
    }
  }
  return clean;
}

}  // namespace ssi
