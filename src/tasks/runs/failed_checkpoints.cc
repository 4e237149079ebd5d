#include "tasks/runs/failed_checkpoints.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <numeric>
#include <vector>

#include "base/files.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

std::size_t CountSurplusCheckpoints(std::span<const std::uint64_t> sizes,
                                    std::size_t most_running,
                                    std::uint64_t free) {
  constexpr std::uint64_t kAlwaysKept = std::uint64_t{1} << 30;
  std::uint64_t total =
      std::accumulate(sizes.begin(), sizes.end(), std::uint64_t{0});
  std::size_t count = 0;
  for (; count + 1 < sizes.size(); ++count) {
    const bool are_many =
        total > kAlwaysKept && sizes.size() - count > most_running;
    if (!are_many && total <= free) {
      break;
    }
    total -= sizes[count];
    free = std::max(free, free + sizes[count]);  // it may be unlimited
  }
  return count;
}

void FailedCheckpoints::Load() {
  for (const std::string& name :
       NamesIn(run_.Failed()).value_or(std::vector<std::string>())) {
    if (const auto task = ParseNumber<std::uint64_t>(name)) {
      kept_.push_back({*task, DiskUsageOf(run_.Failed(*task))});
    }
  }
  std::ranges::sort(kept_, {}, &Kept::task);
  NoteRunning(kept_.size());
}

void FailedCheckpoints::NoteRunning(std::size_t tasks) {
  most_running_ = std::max(most_running_, tasks);
}

std::size_t FailedCheckpoints::OnFailed(std::uint64_t task,
                                        bool others_remain) {
  RefreshPath(run_.path());
  RefreshPath(run_.Failed());
  std::erase_if(kept_, [task](const Kept& one) { return one.task == task; });
  if (::access(run_.Failed(task).c_str(), F_OK) != 0) {
    return 0;
  }
  kept_.push_back({task, DiskUsageOf(run_.Failed(task))});
  if (!others_remain) {
    return 0;
  }
  std::vector<std::uint64_t> sizes(kept_.size());
  std::ranges::transform(kept_, sizes.begin(), &Kept::size);
  std::error_code unknown;  // which reads as unlimited
  const std::size_t surplus = CountSurplusCheckpoints(
      sizes, most_running_,
      std::filesystem::space(run_.path(), unknown).available);
  for (std::size_t i = 0; i < surplus; ++i) {
    Drop(kept_.front().task);
  }
  return surplus;
}

Result<bool> FailedCheckpoints::OnAttempt(std::uint64_t task,
                                          bool from_checkpoint) {
  if (!std::ranges::contains(kept_, task, &Kept::task)) {
    return false;
  }
  // `ssictl clean` may have removed it.
  const bool revives =
      from_checkpoint && ::access(run_.Failed(task).c_str(), F_OK) == 0;
  SSI_TRY(revives ? run_.Revive(task) : Status());
  Drop(task);
  return revives;
}

void FailedCheckpoints::Drop(std::uint64_t task) {
  std::error_code unused;
  std::filesystem::remove_all(run_.Failed(task), unused);
  std::erase_if(kept_, [task](const Kept& one) { return one.task == task; });
}

}  // namespace ssi::tasks
