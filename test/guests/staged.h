// Synchronisation points for guests that a test migrates at a known point
// (cluster/exact/staged_run.h). The guest prints the name of a stage, and waits
// until a file of that name exists in its working directory.
#ifndef SSI_TEST_GUESTS_STAGED_H_
#define SSI_TEST_GUESTS_STAGED_H_

#include <sys/mman.h>

#include "guest.h"

namespace guest {

inline void Stage(const char* name) {
  puts(name);
  fflush(stdout);
  while (access(name, F_OK) != 0) {
    usleep(5000);
  }
}

template <typename T>
T* MapOrFail(std::size_t size, int protection, int flags, int fd = -1) {
  void* at = mmap(nullptr, size, protection, flags, fd, 0);
  SSI_EQ(at != MAP_FAILED, true);
  return static_cast<T*>(at);
}

template <typename T>
T* MapShared() {
  return MapOrFail<T>(sizeof(T), PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_ANONYMOUS);
}

}  // namespace guest

#endif  // SSI_TEST_GUESTS_STAGED_H_
