#include "process/descriptors/copy_fd.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <cerrno>

#include "base/unix_socket.h"
#include "process/descriptors/fd_message.h"
#include "process/memory/memory.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// The arguments of the injected calls.
struct FdDelivery {
  FdMessage message;
  sockaddr_un address;
};

// Listens at an abstract address that the kernel chooses.
class FdReceiver {
 public:
  Status Listen() {
    listener_.Reset(::socket(AF_UNIX, kType, 0));
    auto* generic = reinterpret_cast<sockaddr*>(&address_);
    if (::bind(listener_.get(), generic, sizeof(sa_family_t)) != 0 ||
        ::getsockname(listener_.get(), generic, &size_) != 0 ||
        ::listen(listener_.get(), SOMAXCONN) != 0) {
      return FailErrno(errno, "listen for a file descriptor");
    }
    return {};
  }

  // `memory` has room for an FdDelivery.
  Status SendFrom(HostPid thread, int fd, RemoteAddr memory,
                  const InjectedCall& call) const {
    SSI_TRY(WriteObject(thread, memory,
                        FdDelivery{FdMessage::At(memory, fd), address_}));
    SSI_ASSIGN(const std::uint64_t socket, call(SYS_socket, {AF_UNIX, kType}));
    auto sent =
        call(SYS_connect,
             {socket, Raw(memory) + offsetof(FdDelivery, address), size_});
    if (sent) {
      sent = call(SYS_sendmsg, {socket, Raw(memory), MSG_NOSIGNAL});
    }
    SSI_TRY(call(SYS_close, {socket}));
    SSI_TRY(sent);
    return {};
  }

  // Anybody can connect to an abstract address.
  [[nodiscard]] Result<UniqueFd> ReceiveFrom(HostPid process) const {
    for (;;) {
      const UniqueFd socket(
          ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      SSI_ASSIGN(const PeerCredentials peer, CredentialsOf(socket.get()));
      if (peer.pid == Raw(process)) {
        SSI_ASSIGN(auto message, ReceiveWithFds(socket.get(), 1));
        if (message.fds.empty()) {
          return FailErrno(EMFILE, "copy a file of process {}", peer.pid);
        }
        return std::move(message.fds.front());
      }
    }
  }

 private:
  static constexpr int kType = SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK;

  UniqueFd listener_;
  sockaddr_un address_{AF_UNIX, {}};
  socklen_t size_ = sizeof(sockaddr_un);
};

Result<UniqueFd> CopyFdThroughSocket(HostPid process, int fd,
                                     const Injection& inject) {
  FdReceiver receiver;
  SSI_TRY(receiver.Listen());
  const auto send = [&](const InjectedCall& call) -> Status {
    SSI_ASSIGN(const std::uint64_t memory,
               call(SYS_mmap, {0, sizeof(FdDelivery), PROT_READ | PROT_WRITE,
                               MAP_PRIVATE | MAP_ANONYMOUS, UINT64_MAX, 0}));
    Status sent =
        receiver.SendFrom(LivingThread(process), fd, RemoteAddr{memory}, call);
    SSI_TRY(call(SYS_munmap, {memory, sizeof(FdDelivery)}));
    return sent;
  };
  SSI_TRY(inject(send));
  return receiver.ReceiveFrom(process);
}

}  // namespace

Result<UniqueFd> CopyFd(HostPid process, int fd, const Injection& inject) {
  const auto pid_fd = PidFdOpen(Raw(process));
  auto copy =
      pid_fd ? PidFdGetFd(pid_fd->get(), fd) : std::unexpected(pid_fd.error());
  if (!copy && copy.error().sys_errno == ENOSYS) {
    return CopyFdThroughSocket(process, fd, inject);
  }
  return copy;
}

Result<UniqueFd> CopyFdOfCaller(HostPid thread, int fd) {
  return CopyFd(ProcessOf(thread), fd,
                std::bind_front(InjectInSeccompStop, Tracee(thread)));
}

}  // namespace ssi
