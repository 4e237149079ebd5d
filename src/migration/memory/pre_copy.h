// Iterative pre-copy: sends the large mappings of one or more processes in
// rounds while they run, on the bulk connection that later carries the rest.
// Called by the migration sources in deputy/, remote/ and job/whole/.
//
// Each round consists of kUnmapped, kPages and kZeros records (records.h); the
// last one for a page wins. There are two receivers. A single process goes to a
// staging area in its new address space (staging_area.h):
//
//   sender                                   receiver
//     | kStaging: staging area layout ---------> |
//     | <----------- kAck: whether it was mapped |   if not, pre-copy ends
//     | rounds --------------------------------> |
//     |   (the process is frozen)                |
//     | kStaged: the ranges still valid -------> |   its image follows
//
// A whole job goes to a MemoryReceiver. After the freeze its last round is
// followed by kPopulated for each process, and by kEnd.
#ifndef SSI_MIGRATION_MEMORY_PRE_COPY_H_
#define SSI_MIGRATION_MEMORY_PRE_COPY_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "migration/memory/pre_copy_rounds.h"
#include "migration/memory/staging_area.h"
#include "proto/bulk_stream.h"

namespace ssi::memory {

// Minimum total size for pre-copy. Less memory can be sent in about the time
// that it takes to stop a process twice.
inline constexpr std::uint64_t kMinPreCopyBytes = std::uint64_t{32} << 20;

// Returns true if pre-copy is worthwhile. Callers also exclude a process that
// shares memory: its peers may write to its private memory too
// (process_vm_writev), which dirty tracking does not always detect.
bool IsWorthPreCopy(HostPid pid);

// Statistics of a pre-copy.
struct PreCopyOutcome {
  std::uint64_t rounds = 0;
  std::uint64_t sent = 0;      // bytes
  std::uint64_t spared = 0;    // bytes the receiver had (page_hashes.h)
  std::uint64_t outrun = 0;    // dirty bytes left if it did not converge
  std::uint64_t compared = 0;  // bytes checked by hash in the last pass
  DirtyPageTracker::Method method = DirtyPageTracker::Method::kNone;

  // Returns a line for the process's history; empty if there were no rounds.
  [[nodiscard]] std::string Describe() const;
};

// Returns the size of a transfer, for a history line.
std::string DescribeTransfer(std::uint64_t bytes, std::uint64_t while_frozen);

// Owner:      shared by the migration's source and its bulk work.
// Threads:    one at a time; Expedite() from any thread.
// Invariants: the processes stay unchanged. Destruction removes the write
//             protection from their page tables.
class PreCopySender {
 public:
  // Returns those of all `processes` that are worth adding now.
  [[nodiscard]] std::vector<HostPid> WorthTracking(
      const std::vector<HostPid>& processes) const;
  void Add(HomePid id, DirtyPageTracker tracker);
  // Returns whether another round would reduce the downtime.
  Result<bool> SendRound(proto::BulkStream& stream);
  // Cuts pre-copy short: nothing more is sent until the freeze.
  void Expedite() { expedited_ = true; }
  [[nodiscard]] const PreCopyOutcome& outcome() const { return outcome_; }

  // ---- one process, to a staging area (pre_copy_staging.cc) ----
  // Negotiates the staging area and sends all rounds.
  Status SendToStagingArea(proto::BulkStream& stream);
  // Returns true if a userfaultfd that /proc shows for `vma` may be ours.
  [[nodiscard]] bool IsTracked(const Vma& vma) const;
  // Call once it is frozen. Returns the memory that remains to be sent.
  Result<CapturedMemory> EndStaging(proto::BulkStream& stream,
                                    const CapturedProcess& captured);

  // ---- a whole job, to a MemoryReceiver ----
  // Call for each process once all are stopped, inside the job's pid namespace.
  // Returns the mappings that SendRest() will complete.
  Result<std::vector<MemoryRun>> Settle(HostPid pid);
  Status SendRest(proto::BulkStream& stream);

 private:
  struct Process {
    HomePid id{};
    PreCopyRounds rounds;
    std::vector<MemoryRun> accepted{{0, ~std::uint64_t{0}}};  // by the receiver
    std::vector<MemoryRun> dirty{};  // to be sent in this round
    std::vector<MemoryRun> sent{};   // in earlier rounds
    std::vector<Vma> settled{};
    // What the receiver has, if rounds.NeedsHashes().
    PageHashTable hashes{RandomId()};
    [[nodiscard]] HostPid pid() const { return rounds.pid(); }
  };

  Status OfferStagingArea(proto::BulkStream& stream, Process& process);
  // Returns `runs` without the pages that the receiver has. Once `enough` is
  // set, it stops looking for them.
  Result<std::vector<MemoryRun>> DropUnchanged(
      proto::BulkStream& stream, const Process& process,
      std::vector<MemoryRun> runs, const std::atomic<bool>& enough = false);
  Status SendDirty(proto::BulkStream& stream, Process& process,
                   std::uint64_t& done);
  // Returns false if some of the pages cannot be read.
  Result<bool> SendPages(proto::BulkStream& stream, Process& process,
                         const std::vector<MemoryRun>& runs);
  [[nodiscard]] std::uint64_t DirtyBytes() const;

  std::vector<Process> processes_;
  std::vector<std::uint64_t> rounds_;  // the size of each, until they converge
  StagingArea staging_;                // empty if the receiver has none
  PreCopyOutcome outcome_;
  std::atomic<bool> expedited_{false};
};

// The contents of the kStaging record, which starts the pre-copy of a process.
struct PreCopy {
  HomePid pid{};
  RemoteAddr site{};  // a free address range for an agent
  StagingArea staging;
};
Result<PreCopy> ParseStagingRecord(std::span<const std::byte> payload);
// Receives pre-copied pages. `into` is the process that holds the staging area,
// or nullopt if none could be mapped. Blocks until the source process is
// frozen; its image follows.
Result<Staged> ReadPreCopy(proto::BulkStream& stream,
                           const StagingArea& staging,
                           std::optional<HostPid> into);

}  // namespace ssi::memory

#endif  // SSI_MIGRATION_MEMORY_PRE_COPY_H_
