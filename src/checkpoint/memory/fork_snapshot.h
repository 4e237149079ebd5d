#ifndef SSI_CHECKPOINT_MEMORY_FORK_SNAPSHOT_H_
#define SSI_CHECKPOINT_MEMORY_FORK_SNAPSHOT_H_

#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

// The memory of a process as it was at one moment, while the process goes on
// and changes it: a fork(2) of it, which shares all pages that neither writes
// to, and never runs.
//
// Owner:      who writes a checkpoint. This process lives in the job's space.
// Threads:    made by the tracer's, with the job stopped by SIGSTOP; then any.
// Invariants: a child of the space's init, with no files, in a session of its
//             own: the job neither waits for it nor sends it signals. It ends
//             with this object, or with the space.
// Errors:     kRetry where the kernel has ended it: it goes before
//             all others when memory gets short.
class ForkSnapshot {
 public:
  static Result<ForkSnapshot> Of(HostPid process);
  ~ForkSnapshot();
  ForkSnapshot(ForkSnapshot&& other) noexcept = default;
  ForkSnapshot& operator=(ForkSnapshot&&) = delete;
  ForkSnapshot(const ForkSnapshot&) = delete;
  ForkSnapshot& operator=(const ForkSnapshot&) = delete;

  // What it has: without those that a fork leaves out, and with those that it
  // empties (madvise(2), MADV_DONTFORK and MADV_WIPEONFORK).
  [[nodiscard]] Result<std::vector<Vma>> Areas() const {
    return ReadVmaRanges(pid_);
  }
  // Walks through all of its memory.
  [[nodiscard]] Result<std::vector<MemoryRun>> ContentsOf(
      const std::vector<Vma>& areas) const;
  // Whether it has a page with contents there.
  [[nodiscard]] bool HasContents(std::uint64_t address) const;
  Status Read(std::uint64_t address, std::span<std::byte> out) const;

 private:
  ForkSnapshot(HostPid pid, UniqueFd process, MemoryFile memory)
      : pid_(pid), process_(std::move(process)), memory_(std::move(memory)) {}

  // An error where what it has said is not to be believed.
  [[nodiscard]] Status CheckLives() const;

  HostPid pid_;
  UniqueFd process_;  // a pidfd
  MemoryFile memory_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_FORK_SNAPSHOT_H_
