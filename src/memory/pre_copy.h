// Iterative pre-copy: sends large mappings in rounds while the process runs, on
// the bulk connection that later carries the image (image_stream.h). Called by
// the source and target endpoints in deputy/ and remote/. For the staging area
// see memory/staging_area.h.
//
//   sender                                   receiver
//     | kStaging: staging area layout ---------> |
//     | <----------- kAck: whether it was mapped |   if not, pre-copy ends
//     | kPages --------------------------------> |   repeated
//     |   (the process is frozen)                |
//     | kStaged: the ranges still valid -------> |
#ifndef SSI_MEMORY_PRE_COPY_H_
#define SSI_MEMORY_PRE_COPY_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "memory/pre_copy_rounds.h"
#include "memory/staging_area.h"
#include "proto/bulk_stream.h"

namespace ssi::memory {

// Minimum size for pre-copy. Less memory can be sent in about the time that it
// takes to stop a process twice.
inline constexpr std::uint64_t kMinPreCopyBytes = std::uint64_t{32} << 20;

// Returns true if pre-copy is worthwhile. Callers also exclude a process that
// shares memory: its peers may write to its private memory too
// (process_vm_writev), which dirty tracking does not always detect.
bool IsWorthPreCopy(HostPid pid);

// Statistics of a pre-copy.
struct PreCopyOutcome {
  std::uint64_t rounds = 0;
  std::uint64_t sent = 0;    // bytes
  std::uint64_t spared = 0;  // bytes the receiver had (page_hashes.h)
  std::uint64_t outrun = 0;  // dirty bytes left if it did not converge

  // Returns a line for the process's history; empty if there were no rounds.
  [[nodiscard]] std::string Describe() const;
};

// Owner:   shared by the migration's source and its bulk work.
// Threads: one at a time; Expedite() from any thread.
class PreCopySender {
 public:
  PreCopySender(HomePid home_pid, PreCopyRounds rounds)
      : home_pid_(home_pid), rounds_(std::move(rounds)) {}

  // Sends rounds until another one would not reduce the downtime.
  Status SendRounds(proto::BulkStream& stream);
  // Cuts pre-copy short: nothing more is sent until the process is frozen.
  void Expedite() { expedited_ = true; }
  [[nodiscard]] const PreCopyOutcome& outcome() const { return outcome_; }
  // Returns true if a userfaultfd that /proc shows for `vma` may be ours.
  [[nodiscard]] bool IsTracked(const Vma& vma) const;
  // Call once the process is frozen. Returns the memory that remains to be
  // sent.
  Result<CapturedMemory> End(proto::BulkStream& stream,
                             const CapturedProcess& captured);

 private:
  Result<bool> Begin(proto::BulkStream& stream);
  // Returns false if the round was abandoned.
  Result<bool> SendRound(proto::BulkStream& stream,
                         std::vector<MemoryRun> written);
  Status SendSome(proto::BulkStream& stream, const CapturedMemory& some);
  [[nodiscard]] std::uint64_t DirtyBytes() const;

  HomePid home_pid_;
  PreCopyRounds rounds_;
  StagingArea staging_;          // empty if the receiver has none
  std::vector<MemoryRun> sent_;  // sent or scheduled for sending
  PreCopyOutcome outcome_;
  std::atomic<bool> expedited_{false};
};

// The contents of the kStaging record, which starts a pre-copy.
struct PreCopy {
  HomePid number{};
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

#endif  // SSI_MEMORY_PRE_COPY_H_
