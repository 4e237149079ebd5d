// Writes the recorder's segment of the undo log, and decides when to sync it.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_SEGMENT_WRITER_H_
#define SSI_CHECKPOINT_UNDO_RECORD_SEGMENT_WRITER_H_

#include <functional>
#include <set>

#include "checkpoint/undo/log/change_note.h"
#include "checkpoint/undo/log/segments.h"
#include "checkpoint/undo/log/sync_budget.h"
#include "checkpoint/undo/record/rerun_hazards.h"

namespace ssi::undo {

Record MakeRecord(Record::Kind kind, std::uint64_t file,
                  const std::string& path = {});

// Errors: the first one marks the segment incomplete, and nothing more is
// written.
class SegmentWriter {
 public:
  // Gets the reason why the job's checkpoints can no longer be rolled back to.
  using OnGap = std::function<void(const std::string&)>;
  // For RequireUnlessBurst(): entries in directories that the job has created.
  static constexpr std::uint64_t kNewEntries = 0;

  SegmentWriter(Segments segments, std::pair<Segment, RecordWriter> created,
                OnGap on_gap, ChangeNoteKeeper& note)
      : segments_(std::move(segments)),
        segment_(std::move(created.first)),
        writer_(std::move(created.second)),
        on_gap_(std::move(on_gap)),
        note_(note),
        hazards_(note.started_at()) {}

  // Both return the record's position. Update() overwrites an unsynced record.
  std::uint64_t Add(const Record& record);
  std::uint64_t Update(std::uint64_t position, const Record& record);
  [[nodiscard]] bool IsSynced(std::uint64_t position) const {
    return position < writer_.synced();
  }

  // Makes the next Write() sync.
  void Require();
  // Likewise, unless changes come so fast that syncs would dominate the job.
  // Then the log only says, durably, that records about `file` may be missing.
  void RequireUnlessBurst(std::uint64_t file);

  // Call before a trapped call goes on.
  void Write();
  // Also ends the bursts.
  void Sync();

  // Recording goes on, for a restart that accepts the gap.
  void MarkUnobserved(const std::string& reason);
  void MarkIncomplete(const std::string& reason);
  void ReportGap(const std::string& reason) const { on_gap_(reason); }

  [[nodiscard]] bool is_sync_required() const { return is_sync_required_; }
  [[nodiscard]] bool is_complete() const {
    return state_ != State::kIncomplete;
  }
  [[nodiscard]] const Segment& segment() const { return segment_; }

 private:
  enum class State : std::uint8_t { kUncommitted, kWriting, kIncomplete };

  void Check(const Status& status);

  Segments segments_;
  Segment segment_;
  RecordWriter writer_;
  OnGap on_gap_;
  ChangeNoteKeeper& note_;
  RerunHazards hazards_;
  std::set<std::string> unobserved_;
  State state_ = State::kUncommitted;
  bool is_sync_required_ = false;
  SyncBudget for_files_;
  SyncBudget for_entries_;
  std::set<std::uint64_t> bursts_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_SEGMENT_WRITER_H_
