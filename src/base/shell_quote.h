// POSIX shell quoting. Used mainly for the commands that messages suggest, so
// that users can paste them.
#ifndef SSI_BASE_SHELL_QUOTE_H_
#define SSI_BASE_SHELL_QUOTE_H_

#include <string>
#include <string_view>

namespace ssi {

// Returns `text` as a single shell word, quoted if necessary.
inline std::string ShellQuote(std::string_view text) {
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
      "_-+.,:/@%=";
  if (!text.empty() &&
      text.find_first_not_of(kPlain) == std::string_view::npos) {
    return std::string(text);
  }
  std::string word = "'";
  for (const char c : text) {
    word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  return word + "'";
}

}  // namespace ssi

#endif  // SSI_BASE_SHELL_QUOTE_H_
