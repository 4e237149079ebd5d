// A run directory (tasks/run_directory.h) in which nothing runs or waits any
// more, and which stays only for the checkpoints of failed lines, or for
// checkpoint zero of cancelled ones. It does not keep a new run from replacing
// the journal, which alone could use them.
#ifndef SSI_TASKS_BATCH_ENDED_RUN_H_
#define SSI_TASKS_BATCH_ENDED_RUN_H_

#include <string>

namespace ssi::batch {

// The parts of a run directory that outlast its tasks.
inline constexpr const char* kSavedName = "saved";
inline constexpr const char* kFailedName = "failed";
inline constexpr const char* kProgramsName = "programs";
inline constexpr const char* kEndedName = "ended";

// For an entry of kSavedName: whether a rollback has put users' files there.
inline bool IsDisplacedData(const std::string& name) {
  return name.ends_with(".rolled-back");
}

bool IsEndedRun(const std::string& directory);
// Leaves the data that rollbacks have displaced.
void RemoveEndedRun(const std::string& directory);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_ENDED_RUN_H_
