// RAII owner of a file descriptor, and wrappers of the syscalls that create fds
// (always close-on-exec), read and write them. Used throughout ssi.
#ifndef SSI_BASE_UNIQUE_FD_H_
#define SSI_BASE_UNIQUE_FD_H_

#include <span>
#include <utility>

#include "base/result.h"

namespace ssi {

// Move-only. Has no implicit conversion to int or bool, so that it cannot be
// mistaken for either.
class UniqueFd {
 public:
  UniqueFd() = default;
  explicit UniqueFd(int fd) : fd_(fd) {}
  UniqueFd(UniqueFd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  UniqueFd& operator=(UniqueFd&& other) noexcept {
    Reset(std::exchange(other.fd_, -1));
    return *this;
  }
  UniqueFd(const UniqueFd&) = delete;
  UniqueFd& operator=(const UniqueFd&) = delete;
  ~UniqueFd() { Reset(); }

  [[nodiscard]] int get() const { return fd_; }
  [[nodiscard]] bool valid() const { return fd_ >= 0; }
  [[nodiscard]] int Release() { return std::exchange(fd_, -1); }
  // Closes the current fd. EINTR counts as closed (close(2)); EBADF means a
  // double close, which is a bug, and aborts.
  void Reset(int fd = -1);

 private:
  int fd_ = -1;
};

// openat(2), always with O_CLOEXEC.
Result<UniqueFd> OpenAt(int dir_fd, const char* path, int flags,
                        unsigned mode = 0);
Result<UniqueFd> Open(const std::string& path, int flags, unsigned mode = 0);
// fcntl(F_DUPFD_CLOEXEC).
Result<UniqueFd> Duplicate(int fd);
// memfd_create(2) with MFD_CLOEXEC.
Result<UniqueFd> MakeMemFd(const char* name, unsigned extra_flags = 0);
// Returns a memfd with `program`, for execveat(2).
Result<UniqueFd> MakeExecutableMemFd(const char* name,
                                     std::span<const std::byte> program);
struct Pipe {
  UniqueFd out;  // read end
  UniqueFd in;   // write end
};
// pipe2(2) with O_CLOEXEC.
Result<Pipe> MakePipe(int extra_flags = 0);
Result<UniqueFd> PidFdOpen(int pid);
// pidfd_getfd(2): a duplicate of another process's descriptor.
Result<UniqueFd> PidFdGetFd(int pid_fd, int target_fd);
Status SetNonBlocking(int fd, bool on);

// Read or write exactly `size` bytes, retrying after EINTR and short counts.
// ReadAll fails with kGone on a premature end of file.
Status ReadAll(int fd, void* data, std::size_t size);
Status WriteAll(int fd, const void* data, std::size_t size);

}  // namespace ssi

#endif  // SSI_BASE_UNIQUE_FD_H_
