// Adds tgkill(2) (glibc 2.30).
#include_next <signal.h>

#ifndef SSI_BACKPORTS_SIGNAL_H_
#define SSI_BACKPORTS_SIGNAL_H_

#include <sys/syscall.h>
#include <unistd.h>

static inline int ssi_tgkill(__pid_t process, __pid_t thread, int signal) {
  return (int)syscall(__NR_tgkill, process, thread, signal);
}
#define tgkill(...) ssi_tgkill(__VA_ARGS__)

#endif  // SSI_BACKPORTS_SIGNAL_H_
