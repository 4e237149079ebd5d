// Fixed-width text for ssimon: styled line segments, padding, column layout and
// bar graphs. Used by the table, screen and terminal code in this directory.
#ifndef SSI_NODE_MONITOR_TEXT_H_
#define SSI_NODE_MONITOR_TEXT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::monitor {

enum class Style : std::uint8_t {
  kPlain,
  kHeading,
  kChosen,
  kDim,
  kGood,
  kBusy,
  kBad,
};

struct Piece {
  std::string text;
  Style style = Style::kPlain;
};
using Line = std::vector<Piece>;

// Pads or truncates to `width` UTF-8 characters, assuming one cell for each.
std::string Fit(std::string_view text, std::size_t width, bool right = false);

struct Column {
  std::string title;
  std::size_t width = 0;
  bool right = false;
  // If space is short, the highest rank is dropped first. Rank 0 is never
  // dropped.
  int rank = 0;
};

// Drops columns until the rest, separated by spaces, fit into `width`.
std::vector<Column> FitColumns(std::vector<Column> columns, std::size_t width);

// Returns a stacked bar of two fractions, `width` characters wide, such as
// "[##|||   ]".
std::string Bar(double first, double second, std::size_t width);

// Returns the text of `line` without styles or trailing spaces.
std::string PlainText(const Line& line);

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_TEXT_H_
