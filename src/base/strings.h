// Small operations on strings that the standard library lacks.
#ifndef SSI_BASE_STRINGS_H_
#define SSI_BASE_STRINGS_H_

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace ssi {

// Keeps empty fields, except a last one.
inline std::vector<std::string> SplitAt(std::string_view text, char separator) {
  std::vector<std::string> fields;
  while (!text.empty()) {
    fields.emplace_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(fields.back().size() + 1, text.size()));
  }
  return fields;
}

inline std::string LowerCase(std::string text) {
  std::ranges::transform(text, text.begin(),
                         [](unsigned char c) { return std::tolower(c); });
  return text;
}

// Returns a range of bytes as lower-case hexadecimal digits.
std::string ToHex(const auto& bytes) {
  std::string text;
  for (const auto byte : bytes) {
    text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  }
  return text;
}

}  // namespace ssi

#endif  // SSI_BASE_STRINGS_H_
