// The file host's side of locks (forwarded_locks.h). No call waits.
#ifndef SSI_FS_MOUNT_LOCK_CALLS_H_
#define SSI_FS_MOUNT_LOCK_CALLS_H_

#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/files.pb.h"

namespace ssi::mfs {

// Returns a descriptor that can take read and write locks on the same file if
// its mode allows that, and otherwise a duplicate.
Result<UniqueFd> OpenToLock(int file);

// Executes LOCK_WHOLE, LOCK_RANGE or TEST_RANGE.
Status MakeLockCall(int file, const wire::FileCall& call,
                    wire::FileAnswer& answer);

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_LOCK_CALLS_H_
