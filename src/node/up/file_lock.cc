#include "node/up/file_lock.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>

#include "base/flock_support.h"

namespace ssi::up {

Result<UniqueFd> AcquireFileLock(const std::string& path,
                                 const FileLockHooks& hooks) {
  SSI_ASSIGN(UniqueFd lock, Open(path, O_RDWR | O_CREAT, 0600));
  for (int how = LOCK_EX | LOCK_NB; ::flock(lock.get(), how) != 0;
       how = LOCK_EX) {
    const int error = errno;
    if (IsFlockUnsupported(error)) {
      if (hooks.on_no_locks) {
        hooks.on_no_locks(path);
      }
      break;
    }
    if (error != EWOULDBLOCK && error != EINTR) {
      return FailErrno(error, "lock {}", path);
    }
    if (error == EWOULDBLOCK && hooks.on_wait) {
      hooks.on_wait();
    }
  }
  return lock;
}

}  // namespace ssi::up
