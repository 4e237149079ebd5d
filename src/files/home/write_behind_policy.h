// Decides whether an fd qualifies for write-behind, from its flags, file system
// type, free space and RLIMIT_FSIZE. Used by WriteBehind and by `ssirun
// --explain`.
#ifndef SSI_FILES_HOME_WRITE_BEHIND_POLICY_H_
#define SSI_FILES_HOME_WRITE_BEHIND_POLICY_H_

#include "base/ids.h"

namespace ssi {

// Whether a write to this fd of the process is expected to complete in full and
// without blocking, so that the process need not wait for the result.
bool AllowsWriteBehind(HostPid pid, int fd);

}  // namespace ssi

#endif  // SSI_FILES_HOME_WRITE_BEHIND_POLICY_H_
