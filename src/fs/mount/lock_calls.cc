#include "fs/mount/lock_calls.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>

namespace ssi::mfs {

Result<UniqueFd> OpenToLock(int file) {
  if ((::fcntl(file, F_GETFL) & O_ACCMODE) != O_RDWR) {
    if (auto both =
            Open(fmt::format("/proc/self/fd/{}", file), O_RDWR | O_NONBLOCK)) {
      return both;
    }
  }
  UniqueFd duplicate(::fcntl(file, F_DUPFD_CLOEXEC, 0));
  if (!duplicate.valid()) {
    return FailErrno(errno, "duplicate a file descriptor");
  }
  return duplicate;
}

// Unlike a process's locks, a description's survive the close of other fds.
Status MakeLockCall(int file, const wire::FileCall& call,
                    wire::FileAnswer& answer) {
  using wire::FileCall;
  struct flock range {};
  range.l_type = static_cast<short>(call.mode());
  range.l_start = static_cast<off_t>(call.offset());
  range.l_len = static_cast<off_t>(call.length());
  const bool tests = call.what() == FileCall::TEST_RANGE;
  const int result =
      call.what() == FileCall::LOCK_WHOLE
          ? ::flock(file, static_cast<int>(call.mode()) | LOCK_NB)
          : ::fcntl(file, tests ? F_OFD_GETLK : F_OFD_SETLK, &range);
  if (result != 0) {
    return FailErrno(errno == EACCES ? EAGAIN : errno, "lock a file");
  }
  if (tests) {
    answer.mutable_held()->set_type(range.l_type);
    answer.mutable_held()->set_start(range.l_start);
    answer.mutable_held()->set_length(range.l_len);
  }
  return {};
}

}  // namespace ssi::mfs
