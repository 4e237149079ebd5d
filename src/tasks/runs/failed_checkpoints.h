// The last checkpoints of a batch's failed lines: bounds the space that they
// take, and hands each to its line's next attempt.
#ifndef SSI_TASKS_RUNS_FAILED_CHECKPOINTS_H_
#define SSI_TASKS_RUNS_FAILED_CHECKPOINTS_H_

#include <cstdint>
#include <deque>
#include <span>

#include "tasks/run_directory.h"

namespace ssi::tasks {

// Returns how many of the checkpoints with these `sizes`, oldest first, must
// go. Beyond 1 GiB, there is one for each of the `most_running` tasks, which
// adds half to the space that the batch needs anyway. They also take no more
// than is `free`. The newest always stays. Pure.
std::size_t CountSurplusCheckpoints(std::span<const std::uint64_t> sizes,
                                    std::size_t most_running,
                                    std::uint64_t free);

// Owner: DirectExecutor, which outlives the run directory that it lends.
class FailedCheckpoints {
 public:
  explicit FailedCheckpoints(const RunDirectory& run) : run_(run) {}

  // Finds those of earlier runs.
  void Load();
  void NoteRunning(std::size_t tasks);
  // Call when a task has failed with a checkpoint. Nothing is dropped unless
  // `others_remain` to be run. Returns the number of dropped checkpoints.
  std::size_t OnFailed(std::uint64_t task, bool others_remain);
  // Call before an attempt. Returns whether it goes on from a checkpoint.
  Result<bool> OnAttempt(std::uint64_t task, bool from_checkpoint);

 private:
  struct Kept {
    std::uint64_t task = 0;
    std::uint64_t size = 0;
  };

  void Drop(std::uint64_t task);

  const RunDirectory& run_;
  std::deque<Kept> kept_;  // oldest first
  std::size_t most_running_ = 1;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_FAILED_CHECKPOINTS_H_
