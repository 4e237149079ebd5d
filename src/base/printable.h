// Keeps escape codes in names, command lines and other programs' messages from
// steering the user's terminal. Used wherever ssi prints such text.
#ifndef SSI_BASE_PRINTABLE_H_
#define SSI_BASE_PRINTABLE_H_

#include <string>
#include <string_view>

namespace ssi {

// Replaces each byte of a control character: C0, DEL, and C1 in UTF-8.
std::string Printable(std::string_view text, char replacement = '?');
// Like Printable(), but keeps newlines and tabs.
std::string PrintableLines(std::string_view text);

}  // namespace ssi

#endif  // SSI_BASE_PRINTABLE_H_
