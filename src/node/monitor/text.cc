#include "node/monitor/text.h"

#include <algorithm>
#include <cmath>

namespace ssi::monitor {

namespace {

bool IsContinuation(char byte) {
  return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U;
}

std::size_t WidthOf(const std::vector<Column>& columns) {
  std::size_t width = columns.size() - 1;
  for (const auto& column : columns) {
    width += column.width;
  }
  return width;
}

}  // namespace

std::string Fit(std::string_view text, std::size_t width, bool right) {
  std::size_t cells = 0;
  std::size_t end = 0;
  for (; end < text.size(); ++end) {
    if (!IsContinuation(text[end]) && cells++ == width) {
      --cells;
      break;
    }
  }
  std::string blanks(width - cells, ' ');
  std::string cut(text.substr(0, end));
  return right ? blanks + cut : cut + blanks;
}

std::vector<Column> FitColumns(std::vector<Column> columns, std::size_t width) {
  while (columns.size() > 1 && WidthOf(columns) > width) {
    auto least = std::ranges::max_element(columns, {}, &Column::rank);
    if (least->rank == 0) {
      break;
    }
    columns.erase(least);
  }
  return columns;
}

std::string Bar(double first, double second, std::size_t width) {
  if (width < 3) {
    return std::string(width, ' ');
  }
  auto inside = static_cast<double>(width - 2);
  auto cells = [inside](double part) {
    return static_cast<std::size_t>(
        std::lround(std::clamp(part, 0.0, 1.0) * inside));
  };
  std::size_t all = cells(first + second);
  std::size_t begin = std::min(cells(first), all);
  return "[" + std::string(begin, '#') + std::string(all - begin, '|') +
         std::string(width - 2 - all, ' ') + "]";
}

std::string PlainText(const Line& line) {
  std::string text;
  for (const auto& piece : line) {
    text += piece.text;
  }
  text.erase(text.find_last_not_of(' ') + 1);
  return text;
}

}  // namespace ssi::monitor
