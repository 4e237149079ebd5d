// For LD_PRELOAD: anonymous memory is never shared with children, as such a
// process cannot move. Programs that only count in it do the same without.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

extern "C" void* mmap64(void* addr, size_t len, int prot, int flags, int fd,
                        off64_t offset) noexcept {
  if ((flags & MAP_ANONYMOUS) != 0 && (flags & MAP_SHARED) != 0) {
    flags = (flags & ~MAP_SHARED) | MAP_PRIVATE;
  }
  return reinterpret_cast<void*>(  // NOLINT: what it returns
      syscall(SYS_mmap, addr, len, prot, flags, fd, offset));
}

extern "C" void* mmap(void* addr, size_t len, int prot, int flags, int fd,
                      off_t offset) noexcept {
  return mmap64(addr, len, prot, flags, fd, offset);
}

// Two stressors allocate thousands of temporary files of up to 4 GB each.
extern "C" int fallocate64(int fd, int mode, off64_t offset, off64_t len) {
  if (std::getenv("SMALL_FILES") != nullptr) {
    len = std::min<off64_t>(len, 65536);
  }
  return static_cast<int>(syscall(SYS_fallocate, fd, mode, offset, len));
}
