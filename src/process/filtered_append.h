// What is left of a job's append once repeated lines have been omitted, or once
// the relay has written it. The relay answers queries about appends with it.
#ifndef SSI_PROCESS_FILTERED_APPEND_H_
#define SSI_PROCESS_FILTERED_APPEND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/files.h"

namespace ssi {

struct FilteredAppend {
  std::string rest;       // not written yet
  std::uint64_t end = 0;  // where the data ends in the file, if `rest` is empty

  [[nodiscard]] std::string ToText() const {
    return std::to_string(end) + ' ' + rest;
  }

  static std::optional<FilteredAppend> Parse(std::string_view text) {
    const std::size_t space = text.find(' ');
    const auto offset = ParseNumber<std::uint64_t>(text.substr(0, space));
    if (space == std::string_view::npos || !offset) {
      return std::nullopt;
    }
    return FilteredAppend{std::string(text.substr(space + 1)), *offset};
  }
};

}  // namespace ssi

#endif  // SSI_PROCESS_FILTERED_APPEND_H_
