// Adds the pidfd argument type of waitid(2).
#include_next <sys/wait.h>

#ifndef SSI_BACKPORTS_SYS_WAIT_H_
#define SSI_BACKPORTS_SYS_WAIT_H_

#define P_PIDFD ((idtype_t)3)

#endif  // SSI_BACKPORTS_SYS_WAIT_H_
