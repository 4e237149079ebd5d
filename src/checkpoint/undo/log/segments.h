// The directory of the undo log, within the checkpoint directory:
//
//   ssi-undo/7/log    segment 7 (record_file.h, checkpoint/undo.proto)
//   ssi-undo/7/12     saved contents that are not in `log`
//   ssi-undo/newest   the number of the last segment that counts
//   ssi-undo/displaced  see displaced_files.h
//
// A segment begins at each checkpoint, restore and rollback. A restart undoes
// the segment of its checkpoint and all later ones.
#ifndef SSI_CHECKPOINT_UNDO_LOG_SEGMENTS_H_
#define SSI_CHECKPOINT_UNDO_LOG_SEGMENTS_H_

#include <set>
#include <string>
#include <vector>

#include "checkpoint/undo.pb.h"
#include "checkpoint/undo/log/record_file.h"

namespace ssi::undo {

struct Segment {
  unsigned number = 0;
  std::string directory;
  SegmentStart start;
  std::int64_t written_at = 0;  // ns, on its file system's clock
  [[nodiscard]] std::string log() const { return directory + "/log"; }
};

// The segments that lead from a checkpoint to the present.
struct Chain {
  std::vector<Segment> segments;  // oldest first
  // Paths that have been rolled back to an older checkpoint since.
  std::set<std::string> undone_paths;
};

// The caller holds the job's lock.
class Segments {
 public:
  // No segment has this number, which stands for the checkpoints of older
  // formats.
  static constexpr unsigned kBeforeAll = 1;

  explicit Segments(std::string store)
      : store_(std::move(store)), root_(store_ + "/ssi-undo") {}

  [[nodiscard]] bool Exist() const { return !Existing().empty(); }
  // Fails if one is unreadable; with kGone if it is missing.
  [[nodiscard]] Result<Chain> ChainFrom(unsigned first) const;

  // A new segment counts once its writer is synced and Commit() has succeeded.
  [[nodiscard]] Result<std::pair<Segment, RecordWriter>> Create(
      SegmentStart start) const;
  [[nodiscard]] Status Commit(const Segment& segment) const;
  // Call if the job runs on although no segment could be committed.
  void InvalidateNewest() const;

  // Atomically voids the segments from `first` on, which have been undone. A
  // new one has the `records` that outlast them.
  [[nodiscard]] Status Retire(unsigned first,
                              const std::set<std::string>& paths,
                              const std::string& state = {},
                              const std::vector<Record>& records = {}) const;
  // Removes the segments that no checkpoint needs.
  [[nodiscard]] Status Prune() const;
  [[nodiscard]] Status RemoveAll() const;

 private:
  [[nodiscard]] Segment At(unsigned number) const;
  [[nodiscard]] Result<Segment> Read(unsigned number) const;
  [[nodiscard]] Result<unsigned> Newest() const;
  [[nodiscard]] std::set<unsigned> Existing() const;
  [[nodiscard]] Result<std::set<unsigned>> OfCheckpoints() const;
  [[nodiscard]] Status RemoveRange(unsigned from, unsigned to) const;

  std::string store_;
  std::string root_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_SEGMENTS_H_
