// Splits user-written text files into lines, whatever their line endings and
// Unicode encoding. Used by ssid, batch mode and the host file parser of
// `ssictl up`.
#ifndef SSI_BASE_TEXT_LINES_H_
#define SSI_BASE_TEXT_LINES_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi {

// Consumes a file incrementally and reports its lines without their
// terminators: LF, CR LF or, in a file without any LF, CR. The last line may be
// unterminated. Byte order marks are removed, and UTF-16 and UTF-32 are
// converted to UTF-8. All other bytes are preserved, because they may be part
// of a path.
//
// Errors: binary or ambiguous input is reported with its line number.
class TextLines {
 public:
  explicit TextLines(std::function<void(std::string)> on_line)
      : on_line_(std::move(on_line)) {}

  Status Add(std::string_view bytes);
  // Call at end of file.
  Status End();

 private:
  enum class Encoding : unsigned char { kUnknown, kBytes, kWide };

  bool Detect(bool all);
  Status Decode(bool all);
  Status TakeLines();
  Status EmitLine(std::string_view line);

  std::function<void(std::string)> on_line_;
  Encoding encoding_ = Encoding::kUnknown;
  std::size_t width_ = 1;  // code unit size in bytes
  bool big_endian_ = false;
  std::string raw_;       // not decoded yet
  std::string text_;      // the current incomplete line
  std::size_t seen_ = 0;  // prefix of text_ known to have no LF
  std::size_t lines_ = 0;
};

// Decodes a whole text as TextLines does, and ends each line with LF.
Result<std::string> CleanText(std::string_view bytes);

}  // namespace ssi

#endif  // SSI_BASE_TEXT_LINES_H_
