// The flock(2) on a batch's journal and on its list of failed lines.
#ifndef SSI_TASKS_BATCH_LOCKED_FILE_H_
#define SSI_TASKS_BATCH_LOCKED_FILE_H_

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::batch {

// Takes an exclusive flock(2), and returns 0 or the errno. Waits a moment,
// because the holder may just have been killed.
int LockPatiently(int fd);

// A writer syncs once it holds this much for RelockAndRewrite().
inline constexpr std::size_t kMaxUnsyncedBytes = std::size_t{4} << 20;

// An NFS client that has lost a lock in an outage drops the file's unwritten
// data, and fails all I/O on its fd with EIO. This opens and locks `path` anew
// as `fd`, and writes and syncs `tail`, which belongs at `offset`. Fails if
// another process has locked, replaced or extended the file meanwhile, and so
// do later writes to `fd`.
Status RelockAndRewrite(int fd, const std::string& path, off_t offset,
                        std::string_view tail);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LOCKED_FILE_H_
