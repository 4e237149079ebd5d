#include "process/descriptors/socket_state.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>

#include "base/unique_fd.h"
#include "process/descriptors/file_kind.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// connect(2) is omitted because it cannot be reissued.
constexpr std::array<std::uint64_t, 8> kReceive = {
    SYS_read,     SYS_readv,  SYS_recvfrom, SYS_recvmsg,
    SYS_recvmmsg, SYS_accept, SYS_accept4,  SYS_splice};
constexpr std::array<std::uint64_t, 6> kSend = {
    SYS_write, SYS_writev, SYS_sendto, SYS_sendmsg, SYS_sendmmsg, SYS_sendfile};

std::optional<int> OptionOf(std::uint64_t nr) {
  if (std::ranges::contains(kReceive, nr)) {
    return SO_RCVTIMEO;
  }
  bool sends = std::ranges::contains(kSend, nr);
  return sends ? std::optional(SO_SNDTIMEO) : std::nullopt;
}

// An option of a socket of another process.
template <typename T>
std::optional<T> OptionValue(HostPid thread, int fd, int option) {
  // Closing a duplicate of any other file type could block.
  if (!S_ISSOCK(FileKind(thread, fd))) {
    return std::nullopt;
  }
  auto pid_fd = PidFdOpen(Raw(ProcessOf(thread)));
  if (!pid_fd) {
    return std::nullopt;
  }
  auto socket = PidFdGetFd(pid_fd->get(), fd);
  T value{};
  socklen_t size = sizeof value;
  if (!socket ||
      ::getsockopt(socket->get(), SOL_SOCKET, option, &value, &size) != 0) {
    return std::nullopt;
  }
  return value;
}

// For a kernel without pidfd_getfd(2).
bool IsStreamSocketInProc(HostPid thread, int fd) {
  const std::string path = FdPath(thread, fd);
  std::array<char, 32> protocol{};
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0 || !S_ISSOCK(info.st_mode)) {
    return false;
  }
  ::getxattr(path.c_str(), "system.sockprotoname", protocol.data(),
             protocol.size() - 1);
  // A connected stream socket has type 1 and state 3 (proc_net(5)).
  const std::string row = fmt::format(" 0001 03 {:5}", info.st_ino);
  const std::string table = ReadProc(thread, "net/unix").value_or("");
  return std::string_view(protocol.data()).starts_with("TCP") ||
         table.contains(row + " ") || table.contains(row + "\n");
}

}  // namespace

std::optional<Nanos> SocketTimeout(HostPid thread, std::uint64_t nr, int fd) {
  auto option = OptionOf(nr);
  auto limit =
      option ? OptionValue<timeval>(thread, fd, *option) : std::nullopt;
  Nanos time = limit ? InNanos(*limit) : Nanos(0);
  return time > Nanos(0) ? std::optional(time) : std::nullopt;
}

bool IsStreamSocket(HostPid thread, int fd) {
  const auto type = OptionValue<int>(thread, fd, SO_TYPE);
  return type ? *type == SOCK_STREAM : IsStreamSocketInProc(thread, fd);
}

bool KeepsMessageBoundaries(HostPid thread, int fd) {
  auto type = OptionValue<int>(thread, fd, SO_TYPE);
  return type && *type != SOCK_STREAM;
}

}  // namespace ssi
