// Finds, in the records of one segment, the changes that a task would make a
// second time if it started again: those to files that are older than the task,
// and appends and database updates in its own. Pure.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_RERUN_HAZARDS_H_
#define SSI_CHECKPOINT_UNDO_RECORD_RERUN_HAZARDS_H_

#include <map>
#include <optional>
#include <string>

#include "checkpoint/undo.pb.h"
#include "checkpoint/undo/log/change_note.h"

namespace ssi::undo {

class RerunHazards {
 public:
  struct Hazard {
    ChangeNote::Level level;
    std::string reason;
  };

  explicit RerunHazards(std::int64_t started_at) : started_at_(started_at) {}

  std::optional<Hazard> Of(const Record& record);

 private:
  // What a file was at the start of the segment.
  enum class Past : std::uint8_t {
    kAbsent,
    kOwn,        // born after the task
    kUntouched,  // since the task's start
    kTouched,    // and not known to be its own
  };
  struct File {
    std::string path;
    Past past = Past::kAbsent;
    bool is_empty = true;
    bool is_locked = false;
  };

  [[nodiscard]] Past PastOf(const FileInfo& info) const;
  static bool IsHazard(const Record& record, const File& file);

  std::int64_t started_at_;
  std::map<std::uint64_t, File> files_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_RERUN_HAZARDS_H_
