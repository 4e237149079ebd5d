// Large memory goes ahead of its process, in rounds while that computes, on the
// connection by which the image will come (image_stream.h):
//
//   sender                                   receiver
//     | kStaging: where it is to be put ---------> |   (process/memory/staging_area.h)
//     | <--------------- kGot: whether it can be |   if not, that was all
//     | kPages --------------------------------> |   any number
//     |   (the process is frozen)                |
//     | kStaged: what of that is good ---------> |
#ifndef SSI_MIGRATION_PRE_COPY_H_
#define SSI_MIGRATION_PRE_COPY_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "process/memory/pre_copy_rounds.h"
#include "process/memory/staging_area.h"
#include "proto/bulk_stream.h"

namespace ssi::migration {

// Less is sent in about the time that it takes to stop a process twice.
inline constexpr std::uint64_t kWorthRounds = std::uint64_t{32} << 20;

// Callers also leave one out that shares memory: the others may write into its
// own, too (process_vm_writev), which is not always seen.
bool IsWorthRounds(HostPid pid);

// What came of the rounds.
struct PreCopyOutcome {
  std::uint64_t rounds = 0;
  std::uint64_t sent = 0;    // bytes
  std::uint64_t spared = 0;  // that the receiver had (page_hashes.h)
  std::uint64_t outrun = 0;  // not 0: so much is left, as it writes so fast

  // For its history; empty where there were none.
  [[nodiscard]] std::string Describe() const;
};

// Owner:   the source of a move, and its work on the connection.
// Threads: one at a time; Hurry in any.
class PreCopySender {
 public:
  PreCopySender(HomePid number, PreCopyRounds rounds)
      : number_(number), rounds_(std::move(rounds)) {}

  // Until another round would not make the stop shorter.
  Status SendRounds(proto::BulkStream& stream);
  // No more is sent before the process stands still.
  void Expedite() { expedited_ = true; }
  [[nodiscard]] const PreCopyOutcome& outcome() const { return outcome_; }
  // /proc may show a userfaultfd for it that is ours.
  [[nodiscard]] bool IsTracked(const Vma& vma) const;
  // The process stands still: what is left to be sent.
  Result<CapturedMemory> End(proto::BulkStream& stream,
                             const CapturedProcess& captured);

 private:
  Result<bool> Begin(proto::BulkStream& stream);
  // False where it is given up.
  Result<bool> SendRound(proto::BulkStream& stream,
                         std::vector<MemoryRun> written);
  Status SendSome(proto::BulkStream& stream, const CapturedMemory& some);
  [[nodiscard]] std::uint64_t WrittenSince() const;

  HomePid number_;
  PreCopyRounds rounds_;
  StagingArea staging_;                  // no parts: the receiver has none
  std::vector<MemoryRun> sent_;  // or was to be
  PreCopyOutcome outcome_;
  std::atomic<bool> expedited_{false};
};

// What a receiver hears first.
struct PreCopy {
  HomePid number{};
  RemoteAddr site{};  // the process has room for an agent there
  StagingArea staging;
};
Result<PreCopy> TakeAhead(std::span<const std::byte> payload);
// `into`: has the stage; nothing: none can be made. Blocks until the process
// stands still; its image is next.
Result<Staged> ReadPreCopy(proto::BulkStream& stream, const StagingArea& staging,
                         std::optional<HostPid> into);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_PRE_COPY_H_
