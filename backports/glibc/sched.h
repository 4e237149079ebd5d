// Adds flags of clone(2) and unshare(2).
#include_next <sched.h>

#ifndef SSI_BACKPORTS_SCHED_H_
#define SSI_BACKPORTS_SCHED_H_

#ifndef CLONE_PIDFD
#define CLONE_PIDFD 0x00001000
#endif
#ifndef CLONE_NEWTIME
#define CLONE_NEWTIME 0x00000080
#endif

#endif  // SSI_BACKPORTS_SCHED_H_
