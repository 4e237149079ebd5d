// Text formatting for an 80-column terminal: word wrapping and durations. Used
// for the output of ssictl, ssimon, batch mode and `ssirun --explain`.
#ifndef SSI_BASE_TEXT_FORMAT_H_
#define SSI_BASE_TEXT_FORMAT_H_

#include <chrono>
#include <string>
#include <string_view>

namespace ssi {

// Wraps `text` at spaces. The first line starts with `head`; the others are
// indented by its width. A word that is too long for a line is not split.
std::string WrapText(const std::string& head, std::string_view text);

// "45s", "3m05s", "2h10m", "4d03h": rounded to the nearest second.
std::string FormatDuration(std::chrono::nanoseconds duration);

}  // namespace ssi

#endif  // SSI_BASE_TEXT_FORMAT_H_
