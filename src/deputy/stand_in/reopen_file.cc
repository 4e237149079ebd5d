#include "deputy/stand_in/reopen_file.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/unix_socket.h"
#include "deputy/stand_in/fd_exporter.h"
#include "fs/shared/file_stat.h"
#include "process/descriptors/fd_message.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

class Reopener {
 public:
  Reopener(CallRunner& runner, HostPid thread, int file,
           const std::string& path)
      : runner_(runner), thread_(thread), file_(file), path_(path) {}

  // Fails from another user namespace, and in a root without /proc.
  Result<int> ThroughProc() { return OpenThere(FdExporter::PathOf(file_)); }

  Result<int> ByPath() {
    // Look first: closing another file would release the program's locks on it.
    if (IsAt(ProcPath(thread_, "root") + path_)) {
      SSI_ASSIGN(const int fd, OpenThere(path_));
      if (IsAt(FdPath(thread_, fd))) {
        return fd;
      }
      Close(fd);
    }
    return Fail(ErrorCode::kUnsupported, "{} has been replaced", path_);
  }

  // Needs Linux 6.9 if the main thread has exited.
  Result<int> ThroughSocket() {
    SSI_TRY(Call(SYS_socketpair, {AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0,
                                  Raw(runner_.space())}));
    std::array<int, 2> ends{};
    SSI_TRY(runner_.Get(0, std::as_writable_bytes(std::span(ends))));
    auto fd = Pass(ends[0], ends[1]);
    Close(ends[0]);
    Close(ends[1]);
    return fd;
  }

 private:
  [[nodiscard]] bool IsAt(const std::string& path) const {
    const auto ours = StatFile(file_);
    const auto named = StatFile(path);
    return ours && named && ours->file_system == named->file_system &&
           ours->inode == named->inode;
  }

  Result<int> Call(std::uint64_t number, const CallArgs& args) {
    AgentCall call{number, args, 0};
    SSI_TRY(runner_.Run(std::span(&call, 1)));
    if (call.result < 0) {
      return FailErrno(static_cast<int>(-call.result), "reopen {}", path_);
    }
    return static_cast<int>(call.result);
  }

  void Close(int fd) {
    (void)Call(SYS_close, {static_cast<std::uint64_t>(fd)});
  }

  Result<int> OpenThere(const std::string& path) {
    SSI_TRY(runner_.Put(
        0, std::as_bytes(std::span(path.c_str(), path.size() + 1))));
    return Call(SYS_openat,
                {static_cast<std::uint64_t>(AT_FDCWD), Raw(runner_.space()),
                 O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY});
  }

  Result<int> Pass(int from, int to) {
    constexpr int kPidFdThread = O_EXCL;  // PIDFD_THREAD
    const UniqueFd task(static_cast<int>(::syscall(
        SYS_pidfd_open, Raw(thread_), IsProcess(thread_) ? 0 : kPidFdThread)));
    SSI_ASSIGN(const UniqueFd socket, PidFdGetFd(task.get(), from));
    SSI_TRY(
        SendWithFds(socket.get(), std::array{std::byte{}}, std::array{file_}));
    FdMessage message = FdMessage::At(runner_.space(), -1);
    const auto bytes = std::as_writable_bytes(std::span(&message, 1));
    SSI_TRY(runner_.Put(0, bytes));
    SSI_TRY(Call(SYS_recvmsg, {static_cast<std::uint64_t>(to),
                               Raw(runner_.space()), MSG_CMSG_CLOEXEC}));
    SSI_TRY(runner_.Get(0, bytes));
    if (message.fd < 0) {
      return FailErrno(EMFILE, "reopen {}", path_);
    }
    return message.fd;
  }

  CallRunner& runner_;
  HostPid thread_;
  int file_;
  const std::string& path_;
};

}  // namespace

Result<int> ReopenInStandIn(CallRunner& runner, HostPid thread, int file,
                            const std::string& path) {
  Reopener reopener(runner, thread, file, path);
  // Our fd may stem from a process with other mounts, and the mapping would
  // take its name from there.
  const bool has_name = FdTarget(HostPid{::getpid()}, file) == path;
  auto fd = has_name ? reopener.ThroughProc() : reopener.ByPath();
  if (!fd) {
    fd = has_name ? reopener.ByPath() : reopener.ThroughProc();
  }
  return fd ? fd : reopener.ThroughSocket();
}

}  // namespace ssi
