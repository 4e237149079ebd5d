// Robust futex support (get_robust_list(2)) for sandboxes without a pid
// namespace, where a thread's kernel tid differs from the tid in its lock
// words. Guest calls this when a thread exits.
#ifndef SSI_REMOTE_BODY_ROBUST_LOCKS_H_
#define SSI_REMOTE_BODY_ROBUST_LOCKS_H_

#include "base/ids.h"

namespace ssi {

// Replaces the program's `tid` with the kernel tid `here` in the robust locks
// of a stopped thread that is about to exit. The kernel releases only locks
// that contain the kernel tid (exit_robust_list, kernel/futex/core.c).
void RenumberRobustLocks(HostPid here, HomePid tid);

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_ROBUST_LOCKS_H_
