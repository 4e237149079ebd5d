#include "tasks/batch/locked_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

#include "base/unique_fd.h"

namespace ssi::batch {

int LockPatiently(int fd) {
  for (int tries = 100; ::flock(fd, LOCK_EX | LOCK_NB) != 0; --tries) {
    if (errno != EWOULDBLOCK || tries == 0) {
      return errno;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(3));
  }
  return 0;
}

namespace {

Status Relock(int fd, const std::string& path, off_t min_size, off_t max_size) {
  struct stat before {};
  struct stat now {};
  // A new fd would conflict with the lost lock, and inherit unreported errors.
  (void)::flock(fd, LOCK_UN);
  (void)::fdatasync(fd);
  SSI_ASSIGN(const UniqueFd file, Open(path, O_RDWR | O_APPEND));
  if (LockPatiently(file.get()) == EWOULDBLOCK || ::fstat(fd, &before) != 0 ||
      ::fstat(file.get(), &now) != 0 || now.st_ino != before.st_ino ||
      now.st_size < min_size || now.st_size > max_size) {
    return Fail(ErrorCode::kDenied,
                "its lock was lost, and another process has used it");
  }
  return ::dup3(file.get(), fd, O_CLOEXEC) < 0 ? FailErrno(errno, "dup")
                                               : Status();
}

}  // namespace

Status RelockAndRewrite(int fd, const std::string& path, off_t offset,
                        std::string_view tail) {
  if (Status locked = Relock(fd, path, offset, offset + std::ssize(tail));
      !locked) {
    // Without its lock, the file must no longer be written.
    if (const auto nothing = Open("/dev/null", O_RDONLY)) {
      (void)::dup3(nothing->get(), fd, O_CLOEXEC);
    }
    return locked;
  }
  if (::ftruncate(fd, offset) != 0) {
    return FailErrno(errno, "truncate");
  }
  if (Status written = WriteAll(fd, tail.data(), tail.size()); !written) {
    (void)!::ftruncate(fd, offset);  // leaves no part of a line
    return written;
  }
  return ::fdatasync(fd) == 0 ? Status() : FailErrno(errno, "fdatasync");
}

}  // namespace ssi::batch
