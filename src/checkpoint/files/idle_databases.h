// A connection to an SQLite database in WAL mode keeps two shared locks between
// its transactions. They keep no writer out, but they keep the last other user
// from removing the log (-wal) and its index (-shm), which a saved task cannot.
// https://sqlite.org/walformat.html describes the files and their locks.
#ifndef SSI_CHECKPOINT_FILES_IDLE_DATABASES_H_
#define SSI_CHECKPOINT_FILES_IDLE_DATABASES_H_

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "process/procfs/fd_info.h"

namespace ssi::checkpoint {

// The descriptors that have locks, by path.
using LocksByPath = std::multimap<std::string, FdInfo>;

// Removes the locks of such connections, and returns their databases. Pure.
std::vector<std::string> TakeIdleDatabases(LocksByPath& locks);

Result<IdleDatabase> DescribeIdleDatabase(const std::string& path);

// Opens the databases as a new connection would, which may create log and
// index. The descriptors hold the locks until the restored task has its own.
Result<std::vector<UniqueFd>> RejoinDatabases(const TaskState& task);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_IDLE_DATABASES_H_
