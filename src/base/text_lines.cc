#include "base/text_lines.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace ssi {

namespace {

constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";
constexpr char kDosEnd = '\x1A';  // Ctrl-Z, the DOS end-of-file marker

struct Wide {
  std::string_view start;
  std::size_t width;
  bool big_endian;
};
using namespace std::string_view_literals;
// UTF-32 comes first because its byte order mark starts with that of UTF-16.
constexpr std::array kWideBoms = {
    Wide{"\xFF\xFE\0\0"sv, 4, false},
    Wide{"\0\0\xFE\xFF"sv, 4, true},
    Wide{"\xFF\xFE"sv, 2, false},
    Wide{"\xFE\xFF"sv, 2, true},
};

void AppendUtf8(std::string& to, std::uint32_t code) {
  auto put = [&to](std::uint32_t byte) {
    to.push_back(static_cast<char>(byte));
  };
  if (code < 0x80) {
    put(code);
  } else if (code < 0x800) {
    put(0xC0 | code >> 6);
    put(0x80 | (code & 0x3F));
  } else if (code < 0x10000) {
    put(0xE0 | code >> 12);
    put(0x80 | (code >> 6 & 0x3F));
    put(0x80 | (code & 0x3F));
  } else {
    put(0xF0 | code >> 18);
    put(0x80 | (code >> 12 & 0x3F));
    put(0x80 | (code >> 6 & 0x3F));
    put(0x80 | (code & 0x3F));
  }
}

// Returns true if `line` has a CR that a shell would treat as part of a word or
// a comment. Such a CR is another system's line ending, whereas a quoted CR may
// be intentional.
bool HasStrayReturn(std::string_view line) {
  if (line.find('\r') == std::string_view::npos) {
    return false;
  }
  char quote = 0;
  bool in_word = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    char c = line[i];
    if (quote != 0) {
      if (c == '\\' && quote == '"') {
        ++i;
      } else if (c == quote) {
        quote = 0;
      }
      continue;
    }
    if (c == '\r') {
      return true;
    }
    if (c == '#' && !in_word) {
      return line.find('\r', i) != std::string_view::npos;
    }
    if (c == '\\') {
      ++i;
    } else if (c == '\'' || c == '"') {
      quote = c;
    }
    in_word = c != ' ' && c != '\t' && c != ';' && c != '&' && c != '|' &&
              c != '(' && c != ')';
  }
  return false;
}

}  // namespace

// Detects the encoding. Returns false if more bytes are needed.
bool TextLines::Detect(bool all) {
  constexpr std::size_t kEnough = 4;
  // Do not delay a short line typed at a terminal, which starts with neither a
  // NUL nor a byte order mark.
  bool plain = raw_.size() > 1 && raw_[0] != '\0' && raw_[1] != '\0' &&
               raw_[0] != '\xFF' && raw_[0] != '\xFE';
  if (raw_.size() < kEnough && !all && !plain) {
    return false;
  }
  encoding_ = Encoding::kBytes;
  for (const auto& mark : kWideBoms) {
    if (raw_.starts_with(mark.start)) {
      encoding_ = Encoding::kWide;
      width_ = mark.width;
      big_endian_ = mark.big_endian;
      raw_.erase(0, mark.start.size());
      return true;
    }
  }
  // UTF-16 without a byte order mark: two ASCII characters, each with a NUL.
  if (raw_.size() >= kEnough) {
    auto is_zero = [this](std::size_t i) {
      return raw_[i] == '\0';
    };
    bool small = !is_zero(0) && is_zero(1) && !is_zero(2) && is_zero(3);
    bool big = is_zero(0) && !is_zero(1) && is_zero(2) && !is_zero(3);
    if (small || big) {
      encoding_ = Encoding::kWide;
      width_ = 2;
      big_endian_ = big;
    }
  }
  return true;
}

// Decodes the complete characters of raw_ into text_.
Status TextLines::Decode(bool all) {
  if (encoding_ == Encoding::kBytes) {
    text_ += std::exchange(raw_, {});
    return {};
  }
  auto unit = [this](std::size_t at) {
    std::uint32_t value = 0;
    for (std::size_t i = 0; i < width_; ++i) {
      std::size_t from = at + (big_endian_ ? i : width_ - 1 - i);
      value = value << 8 | static_cast<unsigned char>(raw_[from]);
    }
    return value;
  };
  std::size_t at = 0;
  while (at + width_ <= raw_.size()) {
    std::uint32_t code = unit(at);
    std::size_t size = width_;
    if (width_ == 2 && code >= 0xD800 && code < 0xDC00) {
      if (at + 2 * width_ > raw_.size()) {
        break;  // the low surrogate has not arrived yet
      }
      std::uint32_t second = unit(at + width_);
      if (second >= 0xDC00 && second < 0xE000) {
        code = 0x10000 + ((code - 0xD800) << 10) + (second - 0xDC00);
        size = 2 * width_;
      }
    }
    if (code > 0x10FFFF || (code >= 0xD800 && code < 0xE000)) {
      auto before = std::count(text_.begin(), text_.end(), '\n');
      return Fail(ErrorCode::kInvalid,
                  "line {} is neither UTF-8 nor valid UTF-{}",
                  lines_ + static_cast<std::size_t>(before) + 1, 8 * width_);
    }
    AppendUtf8(text_, code);
    at += size;
  }
  raw_.erase(0, at);
  if (all && !raw_.empty()) {
    return Fail(ErrorCode::kInvalid,
                "it ends in the middle of a UTF-{} character", 8 * width_);
  }
  return {};
}

Status TextLines::EmitLine(std::string_view line) {
  ++lines_;
  while (line.starts_with(kUtf8Bom)) {  // also mid-file, after concatenation
    line.remove_prefix(kUtf8Bom.size());
  }
  while (line.ends_with('\r')) {
    line.remove_suffix(1);
  }
  if (line.find('\0') != std::string_view::npos) {
    return Fail(ErrorCode::kInvalid,
                "line {} is not text: it contains NUL bytes", lines_);
  }
  if (HasStrayReturn(line)) {
    return Fail(ErrorCode::kInvalid,
                "line {} contains a carriage return (CR), but other lines end "
                "with LF: convert the line endings (dos2unix)",
                lines_);
  }
  on_line_(std::string(line));
  return {};
}

Status TextLines::TakeLines() {
  std::size_t begin = 0;
  for (auto end = text_.find('\n', seen_); end != std::string::npos;
       end = text_.find('\n', begin)) {
    SSI_TRY(EmitLine(std::string_view(text_).substr(begin, end - begin)));
    begin = end + 1;
  }
  text_.erase(0, begin);
  seen_ = text_.size();
  return {};
}

Status TextLines::Add(std::string_view bytes) {
  raw_ += bytes;
  if (encoding_ == Encoding::kUnknown && !Detect(false)) {
    return {};
  }
  SSI_TRY(Decode(false));
  return TakeLines();
}

Status TextLines::End() {
  if (encoding_ == Encoding::kUnknown) {
    Detect(true);
  }
  SSI_TRY(Decode(true));
  SSI_TRY(TakeLines());
  std::string_view rest = text_;
  if (rest.ends_with(kDosEnd)) {
    rest.remove_suffix(1);
  }
  // No LF in the whole file: its lines end with CR.
  bool by_return = lines_ == 0 && HasStrayReturn(rest);
  while (by_return && !rest.empty()) {
    auto end = std::min(rest.find('\r'), rest.size());
    SSI_TRY(EmitLine(rest.substr(0, end)));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return rest.empty() ? Status() : EmitLine(rest);
}

Result<std::string> CleanText(std::string_view bytes) {
  std::string text;
  TextLines lines([&text](const std::string& line) { text += line + "\n"; });
  SSI_TRY(lines.Add(bytes));
  SSI_TRY(lines.End());
  return text;
}

}  // namespace ssi
