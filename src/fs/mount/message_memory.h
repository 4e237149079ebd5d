// Tunes malloc with mallopt(3) for processes that constantly exchange large
// messages. Called at startup by the FUSE client and the file host.
#ifndef SSI_FS_MOUNT_MESSAGE_MEMORY_H_
#define SSI_FS_MOUNT_MESSAGE_MEMORY_H_

#include <malloc.h>

namespace ssi::mfs {

// Keeps freed buffers mapped: faulting in new pages would dominate the cost.
inline void RetainFreedMemory() {
  constexpr int kThreshold = 64 << 20;
  ::mallopt(M_MMAP_THRESHOLD, kThreshold);
  ::mallopt(M_TRIM_THRESHOLD, kThreshold);
}

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_MESSAGE_MEMORY_H_
