// A process loses its POSIX record locks on a file when it closes any
// descriptor of that file (fcntl(2)). CRIU does so after it has mapped the
// file, and so drops the locks that it has just restored. Called by RestoreJob.
#ifndef SSI_CHECKPOINT_CRIU_RECORD_LOCKS_H_
#define SSI_CHECKPOINT_CRIU_RECORD_LOCKS_H_

#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

// The restored processes must be stopped, and must close no file afterwards.
// Fails with kRetry if another program has taken a lock meanwhile.
Status RetakeRecordLocks(const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_RECORD_LOCKS_H_
