// Records which bytes of its output files are the job's: those that the relay
// writes, and those that a restart takes over from the undo log.
//
// A segment is a record file whose name is its number. One begins whenever the
// job is frozen or restarted. Its first record is the boot id. The others are
// u64 words: kind, XXH3 of the path, offset, length, and a claim's checksums.
#ifndef SSI_JOB_RELAY_OUTPUTS_OUTPUT_JOURNAL_H_
#define SSI_JOB_RELAY_OUTPUTS_OUTPUT_JOURNAL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "checkpoint/undo/log/own_output.h"
#include "checkpoint/undo/log/record_file.h"
#include "job/relay/outputs/output_claim.h"

namespace ssi {

// These values are stored.
enum class OutputRecord : std::uint64_t {
  // The three steps of a write; each supersedes the one before. kWriting tells
  // a write that may have happened from one whose relay died during the sync.
  kIntended = 1,
  kWriting = 2,
  kWritten = 3,
  kPending = 4,    // still to be repeated when the segment began
  kTruncated = 5,  // earlier claims are void from this offset on
  kPartial = 6,    // see undo::OwnOutput
};

// What the journal knows of one file since one checkpoint.
struct JournaledOutput {
  undo::OwnOutput own;
  // Output from before the checkpoint that the job had yet to repeat.
  undo::Extents pending;
};

// Owner:      OutputFiles, under the job's lock.
// Threads:    one.
// Invariants: a write's claim is on disk before the write begins.
// Errors:     a segment that cannot be written is marked incomplete, and
// nothing
//             more is recorded until the next one. The job's output goes on.
class OutputJournal {
 public:
  explicit OutputJournal(std::string directory)
      : directory_(std::move(directory)) {}
  static std::uint64_t IdOf(const std::string& path);

  // Returns the new segment's number, which is above `used`. Its file is
  // created by Open() or with the first record.
  unsigned BeginSegment(unsigned used);
  void Open();
  [[nodiscard]] bool Has(unsigned segment) const;
  void RemoveBefore(unsigned segment) const;
  [[nodiscard]] bool is_recording() const {
    return state_ == State::kRecording;
  }

  void Add(OutputRecord kind, std::uint64_t file, const OutputClaim& claim);
  // Claims what `path` now has in those extents.
  Status Adopt(const std::string& path, const undo::OwnOutput& own);
  void Flush();
  void Sync();
  // Calls write(2) on a regular file, and records where the data went.
  Result<std::size_t> Write(int fd, std::uint64_t file, std::string_view data);
  std::optional<Error> TakeFailure() { return std::exchange(failure_, {}); }

  // Reads the segments from `first` on, and checks them against the file.
  [[nodiscard]] Result<JournaledOutput> Read(unsigned first,
                                             const std::string& path) const;

 private:
  enum class State { kBeforeCheckpoint, kRecording, kFailed };

  [[nodiscard]] std::vector<unsigned> Segments() const;
  [[nodiscard]] std::string PathOf(unsigned segment) const;
  Status CreateSegment();
  void Check(const Status& status);

  std::string directory_;
  State state_ = State::kBeforeCheckpoint;
  unsigned segment_ = 0;
  std::optional<undo::RecordWriter> writer_;
  std::optional<Error> failure_;
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_OUTPUTS_OUTPUT_JOURNAL_H_
