#include "checkpoint/undo/record/rerun_hazards.h"

#include <fcntl.h>

namespace ssi::undo {

RerunHazards::Past RerunHazards::PastOf(const FileInfo& info) const {
  if (info.born_at() >= started_at_) {
    return Past::kOwn;
  }
  return info.modified_at() < started_at_ ? Past::kUntouched : Past::kTouched;
}

// A task without checkpoint zero is not traced before its first checkpoint. So
// a file that it has open then, and that has changed since its start, counts as
// changed by the task.
bool RerunHazards::IsHazard(const Record& record, const File& file) {
  const bool is_own = file.past == Past::kAbsent || file.past == Past::kOwn;
  const bool has_own_data = file.past == Past::kOwn && !file.is_empty;
  switch (record.kind()) {
    case Record::APPEND:
      return true;
    case Record::OPENED:
      return !file.is_empty &&
             (file.past == Past::kTouched ||
              (has_own_data && (record.flags() & O_APPEND) != 0));
    case Record::LOCKED:
      return has_own_data;
    case Record::EXPOSED:  // OPENED has judged an output that is extensible
      return record.flags() == 0 && (!is_own || file.is_locked);
    case Record::WRITING:
      return !is_own || file.is_locked;
    case Record::REMOVE:
    case Record::RENAME:
    case Record::EXCHANGE:
      return !is_own;
    default:
      return false;
  }
}

std::optional<RerunHazards::Hazard> RerunHazards::Of(const Record& record) {
  using enum ChangeNote::Level;
  if (record.kind() == Record::UNOBSERVED) {
    return Hazard{kLasting, "not all of its changes to files are known"};
  }
  if (record.kind() == Record::SUBMITTED) {
    return Hazard{kLasting, "it has submitted a job"};
  }
  if (record.kind() == Record::CREATE) {
    files_.try_emplace(record.file(), File{record.path()});
  } else if (record.kind() == Record::FOUND) {
    files_.try_emplace(record.file(), File{record.path(), PastOf(record.info()),
                                           record.info().size() == 0});
  }
  const auto found = files_.find(record.file());
  if (found == files_.end()) {
    return std::nullopt;
  }
  File& file = found->second;
  file.is_locked = file.is_locked || record.kind() == Record::LOCKED;
  if (!IsHazard(record, file)) {
    return std::nullopt;
  }
  const bool is_undoable =
      file.past == Past::kAbsent || file.past == Past::kUntouched;
  return Hazard{is_undoable ? kUndoable : kLasting,
                "it has changed " + file.path};
}

}  // namespace ssi::undo
