// Recognizes file systems that do not support flock(2). Used by the checkpoint
// store, batch mode and `ssictl up`.
#ifndef SSI_BASE_FLOCK_SUPPORT_H_
#define SSI_BASE_FLOCK_SUPPORT_H_

#include <cerrno>

namespace ssi {

// Returns true if this errno from flock(2) means that locks are unsupported
// rather than that the lock is held: ENOSYS on Lustre without the flock option,
// ENOLCK on NFSv3 without lockd, the others on FUSE and cluster file systems.
constexpr bool IsFlockUnsupported(int error) {
  constexpr int kNotSupportedInKernel = 524;  // ENOTSUPP leaks to user space
  return error == ENOSYS || error == ENOLCK || error == EOPNOTSUPP ||
         error == kNotSupportedInKernel;
}

}  // namespace ssi

#endif  // SSI_BASE_FLOCK_SUPPORT_H_
