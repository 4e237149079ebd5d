// Adds getdents64(2) (glibc 2.30).
#include_next <dirent.h>

#ifndef SSI_BACKPORTS_DIRENT_H_
#define SSI_BACKPORTS_DIRENT_H_

#include <sys/syscall.h>
#include <unistd.h>

static inline ssize_t ssi_getdents64(int fd, void* buffer, size_t size) {
  return syscall(__NR_getdents64, fd, buffer, size);
}
#define getdents64(...) ssi_getdents64(__VA_ARGS__)

#endif  // SSI_BACKPORTS_DIRENT_H_
