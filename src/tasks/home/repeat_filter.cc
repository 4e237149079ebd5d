#include "tasks/home/repeat_filter.h"

#include <algorithm>

namespace ssi::tasks {

void RepeatFilter::ResumeAt(std::uint64_t offset) {
  position_ = position_.value_or(std::min(offset, printed_));
}

std::uint64_t RepeatFilter::RetractTo(std::uint64_t offset) {
  const std::uint64_t count = printed_ - offset;
  history_.resize(history_.size() -
                  std::min<std::uint64_t>(count, history_.size()));
  printed_ = offset;
  return count;
}

void RepeatFilter::AddPrinted(std::uint64_t offset, std::string_view data) {
  if (offset > printed_) {
    history_.clear();
  } else if (history_.size() > 2 * history_limit_) {
    history_.erase(0, history_limit_);
  }
  history_ += data;
  printed_ = offset + data.size();
}

RepeatFilter::Step RepeatFilter::Add(std::uint64_t offset,
                                     std::string_view data) {
  Step step;
  if (position_ > offset) {  // sent twice
    data.remove_prefix(
        std::min<std::uint64_t>(*position_ - offset, data.size()));
    offset = *position_;
  }
  position_ = offset + data.size();
  if (offset > printed_) {
    step.missed = offset - printed_;
    printed_ = offset;
    history_.clear();
  } else if (printed_ - offset > history_.size()) {
    step.retracted = RetractTo(offset);  // too old to compare
  }
  const std::string_view before =
      std::string_view(history_).substr(history_.size() - (printed_ - offset));
  const auto same = static_cast<std::size_t>(
      std::ranges::mismatch(data, before).in1 - data.begin());
  if (same < std::min(data.size(), before.size())) {
    // Print the whole line that differs.
    const std::size_t line = data.substr(0, same).rfind('\n') + 1;
    step.retracted = RetractTo(offset + line);
    step.data = data.substr(line);
  } else {
    step.data = data.substr(same);
  }
  if (history_.size() > 2 * history_limit_) {
    history_.erase(0, step.data.empty() ? 0 : history_limit_);
  }
  history_ += step.data;
  printed_ += step.data.size();
  return step;
}

std::uint64_t RepeatFilter::End() {
  return RetractTo(position_.value_or(0));
}

}  // namespace ssi::tasks
