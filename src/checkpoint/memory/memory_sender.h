// Source side of the memory transfer in a whole-job migration: iterative
// pre-copy of the large mappings, with dirty pages tracked by DirtyPageTracker.
// Driven by job_departure.cc and checkpoint.cc.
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
#include "memory/pre_copy_rounds.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

// The steps, in order:
//
//   Track      job stopped (StoppedJob): starts tracking dirty pages. Repeat
//              if WantsToTrack.
//   SendRound  job running: sends the pages dirtied since the last round.
//              Repeat while IsWorthAnotherRound.
//   Settle     job stopped until the migration is decided. Call after the
//              conversions and PreparedDump::JobIsStopped.
//   SendRest   sends the remaining pages; CRIU may dump concurrently
//
// These pages are hidden from CRIU (hidden_areas.h).
//
// Owner:      the migration's source, inside the job's namespaces.
// Threads:    Track() and Settle() on the tracer thread; SendRound and SendRest
//             on any; one call at a time. sent() is thread-safe.
// Invariants: the job stays unchanged and complete until it is killed.
//             Destruction removes the write protection from its page tables.
// Errors:     abort the attempt; errors from `write` are passed on.
class MemorySender {
 public:
  // Blocks until all data has been sent.
  using Write = std::function<Status(std::span<const std::byte>)>;
  explicit MemorySender(Write write);

  Status Track(const std::vector<HostPid>& processes);
  // Whether a process with much memory has not been passed to Track() yet.
  [[nodiscard]] bool WantsToTrack(const std::vector<HostPid>& processes) const;

  using Round = PreCopyRound;
  Result<Round> SendRound();

  // Selects the mappings to send and hides them from `dump`.
  Status Settle(const std::vector<HostPid>& processes, PreparedDump& dump);
  // Returns the number of bytes that remained to be sent.
  Result<std::uint64_t> SendRest();
  // Total bytes sent.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }

 private:
  struct Process {
    HostPid pid{};
    PreCopyRounds rounds;
    std::vector<Vma> areas;  // the large mappings; set by Settle()
  };

  [[nodiscard]] const Process* Find(HostPid pid) const;
  Status SendDirtyPages(Process& process, Round& round);
  Status SendRestOf(const Process& process, std::uint64_t& rest);
  // Adds unreadable ranges to `unread`.
  Status SendPages(HostPid pid, const std::vector<MemoryRun>& runs,
                   std::vector<MemoryRun>& unread);
  Status SendPiece(HostPid pid, std::uint64_t address, std::size_t size);
  Status SendHeaders(MemoryFrameType word, HostPid pid,
                     const std::vector<MemoryRun>& runs);

  Write write_;
  std::vector<Process> processes_;
  std::vector<std::byte> buffer_;  // a frame header followed by pages
  std::atomic<std::uint64_t> sent_ = 0;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_SENDER_H_
