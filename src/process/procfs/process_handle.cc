#include "process/procfs/process_handle.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <string_view>

namespace ssi {

namespace {

constexpr Nanos kFirstExitPause = std::chrono::microseconds(200);

Nanos NextExitPause(Nanos pause) {
  return std::min<Nanos>(pause * 3 / 2, std::chrono::milliseconds(200));
}

}  // namespace

Result<ProcessHandle> ProcessHandle::Open(pid_t pid) {
  ProcessHandle handle;
  handle.pid_ = pid;
  auto fd = PidFdOpen(pid);
  if (!fd && fd.error().sys_errno == ENOSYS) {
    handle.is_pidfd_ = false;
    fd = ssi::Open(fmt::format("/proc/{}", pid), O_RDONLY | O_DIRECTORY);
  }
  SSI_ASSIGN(handle.fd_, std::move(fd));
  return handle;
}

// A leader is a zombie while its other threads still run.
bool ProcessHandle::HasExitedInProc() const {
  const UniqueFd file(::openat(fd_.get(), "status", O_RDONLY | O_CLOEXEC));
  std::array<char, 16384> buffer{};
  const ssize_t size =
      file.valid() ? ::read(file.get(), buffer.data(), buffer.size()) : -1;
  if (size < 0) {
    return errno == ENOENT || errno == ESRCH;
  }
  const std::string_view status(buffer.data(), static_cast<std::size_t>(size));
  return status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n");
}

bool ProcessHandle::AwaitExit(Nanos limit) const {
  const SystemClock clock;
  const Nanos end = clock.Monotonic() + limit;
  for (Nanos pause = kFirstExitPause;
       valid() && (is_pidfd_ || !HasExitedInProc());
       pause = NextExitPause(pause)) {
    const Nanos left = std::max(end - clock.Monotonic(), Nanos(0));
    const timespec wait = InTimespec(is_pidfd_ ? left : std::min(left, pause));
    if (pollfd exit{pollable_fd(), POLLIN, 0};
        ::ppoll(&exit, 1, &wait, nullptr) > 0) {
      break;
    }
    if (left == Nanos(0)) {
      return false;
    }
  }
  return true;
}

// pidfd_send_signal(2) takes either kind of fd.
Status ProcessHandle::Kill() const {
  if (valid() &&
      ::syscall(SYS_pidfd_send_signal, fd_.get(), SIGKILL, nullptr, 0) != 0 &&
      errno != ESRCH) {
    return FailErrno(errno, "kill process {}", pid_);
  }
  return {};
}

void ProcessHandle::Reap() const {
  if (!is_pidfd_ && ::faccessat(fd_.get(), "status", F_OK, 0) != 0) {
    return;  // the pid may be another child's by now
  }
  siginfo_t unused{};
  while (::waitid(is_pidfd_ ? P_PIDFD : P_PID,
                  static_cast<id_t>(is_pidfd_ ? fd_.get() : pid_), &unused,
                  WEXITED) != 0 &&
         errno == EINTR) {
  }
}

ExitWatch::ExitWatch(Loop& loop, const ProcessHandle& process,
                     std::function<void()> on_exit)
    : process_(process), on_exit_(std::move(on_exit)), timer_(loop) {
  if (process.pollable_fd() >= 0) {
    watch_.emplace(loop, process.pollable_fd(), on_exit_);
  } else {
    LookAfter(kFirstExitPause);
  }
}

void ExitWatch::LookAfter(Nanos pause) {
  timer_.Start(pause, [this, pause, on_exit = on_exit_] {
    process_.HasExited() ? on_exit() : LookAfter(NextExitPause(pause));
  });
}

}  // namespace ssi
