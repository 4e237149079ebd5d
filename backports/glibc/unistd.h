// Adds gettid(2) (glibc 2.30) and close_range(2) (2.34).
#include_next <unistd.h>

#ifndef SSI_BACKPORTS_UNISTD_H_
#define SSI_BACKPORTS_UNISTD_H_

#include <linux/close_range.h>
#include <sys/syscall.h>

static inline int ssi_close_range(unsigned first, unsigned last, int flags) {
  return (int)syscall(__NR_close_range, first, last, flags);
}
#define close_range(...) ssi_close_range(__VA_ARGS__)

static inline __pid_t ssi_gettid(void) {
  return (__pid_t)syscall(__NR_gettid);
}
#define gettid() ssi_gettid()

#endif  // SSI_BACKPORTS_UNISTD_H_
