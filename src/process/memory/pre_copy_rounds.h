#ifndef SSI_PROCESS_MEMORY_PRE_COPY_ROUNDS_H_
#define SSI_PROCESS_MEMORY_PRE_COPY_ROUNDS_H_

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "process/memory/dirty_page_tracker.h"

namespace ssi {

// What of the large areas of a process has to be copied, round after round
// while it runs, and at last when it stands still: for a process that moves,
// and for each of a whole job.
//
// Owner:   who copies.
// Threads: any, one at a time.
class PreCopyRounds {
 public:
  PreCopyRounds(HostPid pid, DirtyPageTracker tracker)
      : pid_(pid), tracker_(std::move(tracker)) {}
  [[nodiscard]] HostPid pid() const { return pid_; }
  // Else all counts as written each time.
  [[nodiscard]] bool tracks() const { return tracker_.tracks(); }

  struct Changes {
    std::vector<MemoryRun> gone;  // areas
    std::vector<MemoryRun> written;
  };
  // Since the last time; at first all that has contents.
  Changes Take();
  // Of that, what has not been copied after all.
  void Owe(const std::vector<MemoryRun>& runs);
  // `written`: what Take would give. Exact where the process stands still.
  [[nodiscard]] Result<DirtyPageTracker::Pages> Rest(
      const std::vector<Vma>& areas) const;
  // The same where `contents` of these areas are known.
  [[nodiscard]] std::vector<MemoryRun> WrittenOf(
      const std::vector<Vma>& areas,
      const std::vector<MemoryRun>& contents) const;

 private:
  HostPid pid_;
  DirtyPageTracker tracker_;
  std::vector<MemoryRun> areas_;  // as they were last seen
  std::vector<MemoryRun> owed_;  // counts as written, whatever the tracker says
};

struct PreCopyRound {
  std::uint64_t written = 0;  // bytes, since the last round
  std::chrono::nanoseconds took{};
};
// Whether one more round makes the stop shorter. Pure.
bool IsWorthAnother(const std::vector<PreCopyRound>& rounds);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_PRE_COPY_ROUNDS_H_
