#include "tasks/submitted/elements.h"

#include <algorithm>
#include <utility>

#include "base/files.h"
#include "base/strings.h"
#include "tasks/home/job_ids.h"

namespace ssi::queue {

namespace {

// Adds FIRST[-LAST[:STEP]].
Status AddIndexRange(const std::string& text, JobArray& array) {
  const auto colon = text.find(':');
  const std::string range = text.substr(0, colon);
  const auto dash = range.find('-');
  const auto first = ParseNumber<std::uint32_t>(range.substr(0, dash));
  const auto last = ParseNumber<std::uint32_t>(range.substr(dash + 1));
  const auto step =
      colon == std::string::npos
          ? 1
          : ParseNumber<std::uint32_t>(text.substr(colon + 1)).value_or(0);
  if (!first || !last || *last < *first || step == 0 || (colon < dash)) {
    return Fail(ErrorCode::kInvalid, "write indexes like 1,4-20:2%3");
  }
  if (array.indexes.size() + (*last - *first) / step >= JobArray::kMaxSize) {
    return Fail(ErrorCode::kInvalid, "an array has at most {} elements",
                JobArray::kMaxSize);
  }
  for (std::uint64_t index = *first; index <= *last; index += step) {
    array.indexes.push_back(static_cast<std::uint32_t>(index));
  }
  array.step = step;
  return {};
}

}  // namespace

Result<JobArray> JobArray::Parse(const std::string& text) {
  JobArray array;
  if (text.empty()) {
    return array;
  }
  const auto percent = text.find('%');
  const auto limit = percent == std::string::npos
                         ? 0
                         : ParseNumber<std::uint32_t>(text.substr(percent + 1));
  std::string ranges = text.substr(0, percent);
  std::erase_if(ranges, [](char c) { return c == '[' || c == ']'; });
  array.indexes.clear();
  for (const std::string& range : SplitAt(ranges, ',')) {
    SSI_TRY(AddIndexRange(range, array));
  }
  if (!limit || array.indexes.empty()) {
    return Fail(ErrorCode::kInvalid, "write indexes like 1,4-20:2%3");
  }
  array.limit = *limit == 0 ? array.limit : *limit;
  array.step = ranges.contains(',') ? 1 : array.step;
  std::ranges::sort(array.indexes);
  array.indexes.erase(std::ranges::unique(array.indexes).begin(),
                      array.indexes.end());
  return array;
}

std::optional<std::size_t> JobArray::PositionOf(std::uint32_t index) const {
  const auto found = std::ranges::lower_bound(indexes, index);
  return found != indexes.end() && *found == index
             ? std::optional(static_cast<std::size_t>(found - indexes.begin()))
             : std::nullopt;
}

std::optional<JobName> JobName::Parse(const std::string& text) {
  const auto bar = text.find('_');
  const bool has_index = bar != std::string::npos && text.substr(bar) != "_*";
  const JobName name{
      ParseNumber<std::uint32_t>(text.substr(0, bar)).value_or(0),
      has_index ? ParseNumber<std::uint32_t>(text.substr(bar + 1))
                : std::nullopt};
  return name.id != 0 && name.index.has_value() == has_index
             ? std::optional(name)
             : std::nullopt;
}

std::string JobName::Text() const {
  return index ? fmt::format("{}_{}", id, *index) : std::to_string(id);
}

bool IsOwnId(std::uint32_t id) {
  return id >= tasks::JobIds::kFirst;
}

Elements::Elements(JobArray array)
    : array_(std::move(array)),
      states_(array_.indexes.size(), State::kWaiting) {
  counts_.at(static_cast<std::size_t>(State::kWaiting)) =
      static_cast<std::uint32_t>(states_.size());
}

void Elements::Set(std::size_t position, State state) {
  --counts_.at(
      static_cast<std::size_t>(std::exchange(states_[position], state)));
  ++counts_.at(static_cast<std::size_t>(state));
}

}  // namespace ssi::queue
