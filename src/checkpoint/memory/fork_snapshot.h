// Copy-on-write snapshot of a process's memory, taken by injecting a fork into
// it (fork_snapshot_code.S). SnapshotPages reads the snapshot after the job has
// resumed.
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
#include "process/procfs/process_handle.h"

namespace ssi::checkpoint {

// The snapshot is a process that never runs the program's code.
//
// Owner:      SnapshotPages, inside the job's namespaces.
// Threads:    created on the tracer thread, with the job stopped by SIGSTOP;
//             then any.
// Invariants: it is a child of the namespace's init, has no fds and has its own
//             session, so the job neither waits for it nor signals it. It dies
//             with this object or with the namespace.
// Errors:     kRetry if it was killed: it is the OOM killer's first choice.
class ForkSnapshot {
 public:
  static Result<ForkSnapshot> Of(HostPid process);
  ~ForkSnapshot();
  ForkSnapshot(ForkSnapshot&& other) noexcept = default;
  ForkSnapshot& operator=(ForkSnapshot&&) = delete;
  ForkSnapshot(const ForkSnapshot&) = delete;
  ForkSnapshot& operator=(const ForkSnapshot&) = delete;

  // Returns the snapshot's mappings. These exclude MADV_DONTFORK mappings and
  // include the emptied MADV_WIPEONFORK ones (madvise(2)).
  [[nodiscard]] Result<std::vector<Vma>> Areas() const {
    return ReadVmaRanges(pid_);
  }
  // Returns the populated pages of `areas`. Walks all their page tables.
  [[nodiscard]] Result<std::vector<MemoryRun>> ContentsOf(
      const std::vector<Vma>& areas) const;
  // Whether the page at `address` is populated.
  [[nodiscard]] bool HasContents(std::uint64_t address) const;
  Status Read(std::uint64_t address, std::span<std::byte> out) const;

 private:
  ForkSnapshot(HostPid pid, ProcessHandle process, MemoryFile memory)
      : pid_(pid), process_(std::move(process)), memory_(std::move(memory)) {}

  // Fails if the snapshot has died, which invalidates the data just read.
  [[nodiscard]] Status CheckAlive() const;

  HostPid pid_;
  ProcessHandle process_;
  MemoryFile memory_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_FORK_SNAPSHOT_H_
