// Exclusive flock(2) on a lock file. Serializes `ssictl up` and `ssictl down`
// (saved_cluster.cc) and the start of ssid (start_ssid.cc).
#ifndef SSI_NODE_UP_FILE_LOCK_H_
#define SSI_NODE_UP_FILE_LOCK_H_

#include <functional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::up {

struct FileLockHooks {
  std::function<void()> on_wait{};  // another process holds the lock
  // The file system does not support locks; the caller proceeds without one.
  std::function<void(const std::string& path)> on_no_locks{};
};
// Locks `path`, creating it if necessary and waiting for any other holder. The
// lock lasts until the returned fd is closed.
Result<UniqueFd> AcquireFileLock(const std::string& path,
                                 const FileLockHooks& hooks);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_FILE_LOCK_H_
