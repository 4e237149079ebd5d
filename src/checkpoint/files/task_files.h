// Tells the private files of a direct task from those that it shares, and
// tracks its locks on the latter: a saved task holds no lock, so others may use
// the file meanwhile. Used by TaskSaves, and when a task resumes.
#ifndef SSI_CHECKPOINT_FILES_TASK_FILES_H_
#define SSI_CHECKPOINT_FILES_TASK_FILES_H_

#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.h"

namespace ssi::checkpoint {

// `path` is as the task sees it. Pure.
bool IsPrivatePath(const TaskState& task, const std::string& path);

// Whether `path` is in or below `directory`, by either of its names.
bool LeadsInto(const std::string& path, const std::string& directory);

// Removes this node's version of them. A checkpoint must have the valid one.
// Release 0.8 could take a directory above `store` for one; that stays.
Status ClearOwnPaths(const TaskState& task, const std::string& store);

// Leaves out the locks that the task simply takes again when it resumes: shared
// ones on empty files, and those of idle databases (idle_databases.h).
bool LocksSharedFile(std::span<const HostPid> processes, const TaskState& task);

// Lists the shared files that the stopped `processes` have locked. Fails with
// kInvalid if one may not show that others have taken its lock
// (lock_purpose.h). `task` must have its current run time.
Status SaveLockedFiles(std::span<const HostPid> processes, TaskState& task);
// Accepts their current versions, as after a rollback.
void UpdateLockedFiles(TaskState& task);
// Fails with kGone for a file that is missing, which may come back.
Status CheckLockedFilesUnchanged(const TaskState& task);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_TASK_FILES_H_
