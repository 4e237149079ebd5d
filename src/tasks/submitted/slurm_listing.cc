#include "tasks/submitted/slurm_listing.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "base/files.h"
#include "base/strings.h"

namespace ssi::queue {

namespace {

constexpr std::uint32_t kWithoutIndex = UINT32_MAX;

bool IsUnfinished(const SlurmListing::Entry& entry) {
  return entry.state <= SlurmListing::State::kActive;
}

SlurmListing::State ListedStateNamed(const std::string& name) {
  using enum SlurmListing::State;
  constexpr std::array kFailures = {"FAILED",   "OUT_OF_MEMORY", "DEADLINE",
                                    "TIMEOUT",  "NODE_FAIL",     "PREEMPTED",
                                    "BOOT_FAIL"};
  return name == "PENDING"                        ? kPending
         : name == "COMPLETED"                    ? kCompleted
         : name == "CANCELLED"                    ? kCancelled
         : std::ranges::contains(kFailures, name) ? kFailed
                                                  : kActive;
}

}  // namespace

// Elements that have never begun share a line, as in "12_[3-9%2]".
SlurmListing::SlurmListing(const std::string& text, double asked_at)
    : asked_at_(asked_at) {
  for (const std::string& line : SplitAt(text, '\n')) {
    const auto fields = SplitAt(line, '|');
    if (fields.size() < 3) {
      continue;
    }
    Entry entry{ListedStateNamed(fields[1]), fields[1],
                fields[2] == "None" ? "" : ValidUtf8(fields[2])};
    // After a dependency has changed, the old reason stays for a while.
    if (entry.reason == kNeverSatisfied && fields.size() > 3 &&

        !fields[3].contains("(failed)")) {
      entry.reason = "Dependency";
    }
    const auto bracket = fields[0].find("_[");
    const auto name = JobName::Parse(fields[0].substr(0, bracket));
    if (name && bracket == std::string::npos) {
      single_[{name->id, name->index.value_or(kWithoutIndex)}] =
          std::move(entry);
    } else if (auto indexes = JobArray::Parse(fields[0].substr(
                   bracket + 1, fields[0].size() - bracket - 2));
               name && indexes) {
      ranges_.emplace(name->id, Range{*std::move(indexes), std::move(entry)});
    }
  }
}

const SlurmListing::Entry* SlurmListing::Find(const JobName& name) const {
  const std::uint32_t index = name.index.value_or(kWithoutIndex);
  if (const auto found = single_.find({name.id, index});
      found != single_.end()) {
    return &found->second;
  }
  for (auto [at, end] = ranges_.equal_range(name.id); at != end; ++at) {
    if (at->second.indexes.PositionOf(index)) {
      return &at->second.entry;
    }
  }
  return nullptr;
}

std::size_t SlurmListing::CountUnfinished(std::uint32_t id) const {
  std::size_t count = 0;
  for (auto at = single_.lower_bound({id, 0});
       at != single_.end() && at->first.first == id; ++at) {
    count += IsUnfinished(at->second) ? 1U : 0U;
  }
  for (auto [at, end] = ranges_.equal_range(id); at != end; ++at) {
    count +=
        IsUnfinished(at->second.entry) ? at->second.indexes.indexes.size() : 0;
  }
  return count;
}

}  // namespace ssi::queue
