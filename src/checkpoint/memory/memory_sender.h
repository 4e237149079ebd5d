#ifndef SSI_CHECKPOINT_MEMORY_MEMORY_SENDER_H_
#define SSI_CHECKPOINT_MEMORY_MEMORY_SENDER_H_

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/prepared_dump.h"
#include "checkpoint/memory/memory_frames.h"
#include "process/memory/memory.h"
#include "process/memory/pre_copy_rounds.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

// The large areas of a job's memory on their way to another node, most of them
// while the job runs. In the order of events:
//
//   Track      the job is stopped (StillJob): it is noted from now on what its
//              processes write. Again where WantsToTrack.
//   SendRound  it runs: what was written since the last one; again while
//              IsWorthAnother
//   Settle     it is stopped until the move is decided, conversions are made,
//              and criu knows that (PreparedDump::JobIsStopped)
//   SendRest   what the target has not; criu may write its images meanwhile
//
// criu is not to see those pages (hidden_areas.h).
//
// Owner:      who moves the job; lives in its namespaces.
// Threads:    Track and Settle in the tracer's; SendRound and SendRest in any,
//             also beside it; one call at a time. `sent` is for all.
// Invariants: the job does not change, and is whole until it is killed. With
//             this object goes what is noted in its page tables.
// Errors:     end the attempt; those of `write` are passed on.
class MemorySender {
 public:
  // Blocks until all is on its way.
  using Write = std::function<Status(std::span<const std::byte>)>;
  explicit MemorySender(Write write);

  Status Track(const std::vector<HostPid>& processes);
  // Whether there are processes with much memory that are not tracked. Where
  // the kernel cannot track there are none.
  [[nodiscard]] bool WantsToTrack(const std::vector<HostPid>& processes) const;

  using Round = PreCopyRound;
  Result<Round> SendRound();

  // `dump`: will be without what goes this way.
  Status Settle(const std::vector<HostPid>& processes, PreparedDump& dump);
  // Bytes that were still to be sent.
  Result<std::uint64_t> SendRest();
  // Bytes, in all.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }

 private:
  struct Process {
    HostPid pid{};
    PreCopyRounds rounds;
    std::vector<Vma> areas;  // large ones, from Settle on
  };

  [[nodiscard]] const Process* Find(HostPid pid) const;
  Status SendWritten(Process& process, Round& round);
  Status SendRestOf(const Process& process, std::uint64_t& rest);
  // What cannot be read is added to `unread`.
  Status SendPages(HostPid pid, const std::vector<MemoryRun>& runs,
                   std::vector<MemoryRun>& unread);
  Status SendPiece(HostPid pid, std::uint64_t address, std::size_t size);
  Status SendHeads(MemoryWord word, HostPid pid,
                   const std::vector<MemoryRun>& runs);

  Write write_;
  std::vector<Process> processes_;
  std::vector<std::byte> buffer_;  // room for a head, and pages
  std::atomic<std::uint64_t> sent_ = 0;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_SENDER_H_
