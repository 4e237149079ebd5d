#ifndef SSI_BASE_NO_LOCKS_H_
#define SSI_BASE_NO_LOCKS_H_

#include <cerrno>

namespace ssi {

// Whether this errno of flock(2) says that the file system has no locks, and
// not that somebody has this one: ENOSYS of Lustre without its option flock,
// ENOLCK of NFS 3 without lockd, the others of FUSE and of cluster file
// systems.
constexpr bool MeansNoLocks(int error) {
  constexpr int kNotSupportedInKernel = 524;  // ENOTSUPP, which leaks out
  return error == ENOSYS || error == ENOLCK || error == EOPNOTSUPP ||
         error == kNotSupportedInKernel;
}

}  // namespace ssi

#endif  // SSI_BASE_NO_LOCKS_H_
