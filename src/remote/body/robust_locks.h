#ifndef SSI_REMOTE_BODY_ROBUST_LOCKS_H_
#define SSI_REMOTE_BODY_ROBUST_LOCKS_H_

#include "base/ids.h"

namespace ssi {

// Of a stopped thread that is about to end where the kernel knows it as `here`
// and the program as `tid`. The kernel frees those locks of its robust list
// that have its own number (exit_robust_list, kernel/futex/core.c): they get
// it, for the moment that is left.
void RenumberRobustLocks(HostPid here, HomePid tid);

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_ROBUST_LOCKS_H_
