#include "checkpoint/undo/log/repeated_output.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace ssi::undo {

namespace {

constexpr std::size_t kWindowBytes = 128 << 10;
// Longer lines and binary data are matched in parts.
constexpr std::size_t kMaxLineBytes = 4096;
// After so many new lines in a row, the job has taken another course.
constexpr int kMaxMisses = 10'000;

// Removes `length` bytes at position `at` of the extents' concatenation.
void EraseBytes(std::deque<Extent>& extents, std::uint64_t at,
                std::uint64_t length) {
  for (auto one = extents.begin(); one != extents.end() && length > 0;) {
    if (at >= one->length) {
      at -= (one++)->length;
      continue;
    }
    if (at > 0) {
      one = extents.insert(one, {one->offset, at}) + 1;
    }
    const std::uint64_t erased = std::min(length, one->length - at);
    *one = {one->offset + at + erased, one->length - at - erased};
    one = one->length == 0 ? extents.erase(one) : one + 1;
    length -= erased;
    at = 0;
  }
}

// Returns where the first `length` bytes of the extents' concatenation end.
std::uint64_t EndOfPrefix(const std::deque<Extent>& extents,
                          std::uint64_t length) {
  for (const Extent& extent : extents) {
    if (length <= extent.length) {
      return extent.offset + length;
    }
    length -= extent.length;
  }
  return 0;
}

}  // namespace

std::string RepeatedOutput::Filter(std::string_view output) {
  std::string kept;
  while (!output.empty() && !done()) {
    std::string_view part = output.substr(0, kMaxLineBytes - omitted_.size());
    part = part.substr(0, std::min(part.find('\n'), part.size() - 1) + 1);
    kept += FilterLine(part);
    output.remove_prefix(part.size());
  }
  return kept.append(output);
}

FilteredAppend RepeatedOutput::FilterAppend(std::string_view output) {
  std::string rest = Filter(output);
  return {std::move(rest), omitted_end_};
}

std::string RepeatedOutput::FilterLine(std::string_view part) {
  std::string line = std::exchange(omitted_, "").append(part);
  SlideWindow();
  const auto at = is_new_line_ ? std::nullopt : Find(line);
  if (!at) {
    is_new_line_ = !line.ends_with('\n');
    if (++misses_ > kMaxMisses) {
      own_.clear();
    }
    return line;
  }
  misses_ = 0;
  const std::size_t matched = std::min(line.size(), window_.size() - *at);
  omitted_end_ = EndOfPrefix(own_, *at + matched);
  if (matched == line.size() && matched < kMaxLineBytes &&
      !line.ends_with('\n')) {
    omitted_ = std::move(line);
    return "";
  }
  last_match_ = *at;
  window_.erase(*at, matched);
  EraseBytes(own_, *at, matched);
  is_new_line_ = matched < line.size() && !line.ends_with('\n');
  return line.substr(matched);
}

// Lines that are never repeated, such as those with a time, must not clog it.
void RepeatedOutput::SlideWindow() {
  if (last_match_ > 2 * kWindowBytes) {
    const std::size_t stale =
        window_.find('\n', last_match_ - kWindowBytes) + 1;
    window_.erase(0, stale);
    EraseBytes(own_, 0, stale);
    last_match_ -= stale;
  }
  if (is_all_read_ || window_.size() >= last_match_ + kWindowBytes / 2) {
    return;
  }
  const std::size_t limit = last_match_ + kWindowBytes;
  std::uint64_t skip = window_.size();
  for (auto one = own_.begin(); one != own_.end() && window_.size() < limit;
       ++one) {
    if (skip >= one->length) {
      skip -= one->length;
      continue;
    }
    const Extent next{one->offset + skip,
                      std::min(one->length - skip, limit - window_.size())};
    const std::string bytes = read_(next);
    window_ += bytes;
    if (bytes.size() < next.length) {
      EraseBytes(own_, window_.size(), UINT64_MAX);
      return;
    }
    skip = 0;
  }
  is_all_read_ = window_.size() < limit;
}

std::optional<std::size_t> RepeatedOutput::Find(const std::string& line) const {
  if (window_.starts_with(line)) {
    return 0;
  }
  const std::string needle = '\n' + line;
  if (const void* at = ::memmem(window_.data(), window_.size(), needle.data(),
                                needle.size())) {
    return static_cast<const char*>(at) + 1 - window_.data();
  }
  // The job may have ended within this line.
  return !window_.empty() && line.starts_with(window_)
             ? std::optional<std::size_t>(0)
             : std::nullopt;
}

Extents RepeatedOutput::Remaining() const {
  auto remaining = own_;
  EraseBytes(remaining, Find(omitted_).value_or(0), omitted_.size());
  return {remaining.begin(), remaining.end()};
}

}  // namespace ssi::undo
