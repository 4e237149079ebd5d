#include "checkpoint/objects/replace_description.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <iterator>
#include <sstream>

#include "base/unix_socket.h"
#include "checkpoint/processes/held_process.h"
#include "process/descriptors/copy_fd.h"
#include "process/descriptors/fd_message.h"
#include "process/memory/memory.h"
#include "process/procfs/fd_info.h"

namespace ssi::checkpoint {

namespace {

std::uint64_t FdArgument(int fd) {
  return static_cast<std::uint64_t>(fd);
}

struct EpollWatch {
  int epoll = -1;
  epoll_event event{};
};

// Returns the registrations of `watched` in its process's epoll instances.
std::vector<EpollWatch> WatchesOf(const JobFds& fds, const JobFd& watched) {
  std::vector<EpollWatch> watches;
  for (const JobFd& fd : fds) {
    if (fd.pid != watched.pid || fd.file.name != "anon_inode:[eventpoll]") {
      continue;
    }
    std::istringstream lines(FdInfo::Read(fd.pid, fd.file.fd).text);
    for (std::string line; std::getline(lines, line);) {
      int target = -1;
      unsigned events = 0;
      std::uint64_t data = 0;
      std::uint64_t inode = 0;
      if (std::sscanf(line.c_str(),
                      "tfd: %d events: %x data: %lx pos:%*d ino:%lx", &target,
                      &events, &data, &inode) == 4 &&
          target == watched.file.fd && inode == watched.file.inode) {
        watches.push_back({fd.file.fd, {events, {.u64 = data}}});
      }
    }
  }
  return watches;
}

using SocketPairFds = std::array<int, 2>;

// `pair` belongs to the process, and `scratch` is its scratch page.
Result<int> PassThrough(HeldProcess& process, HostPid pid,
                        const SocketPairFds& pair, RemoteAddr scratch,
                        int file) {
  SSI_ASSIGN(
      const UniqueFd sender,
      CopyFd(pid, pair[0], std::bind_front(&HeldProcess::Inject, &process)));
  const std::byte byte{};
  SSI_TRY(SendWithFds(sender.get(), std::span(&byte, 1), std::span(&file, 1)));
  SSI_TRY(WriteObject(pid, scratch, FdMessage::At(scratch, -1)));
  SSI_TRY(process.calls().MustCall(
      "recvmsg", SYS_recvmsg,
      {FdArgument(pair[1]), Raw(scratch), MSG_DONTWAIT}));
  SSI_ASSIGN(const auto message, ReadObject<FdMessage>(pid, scratch));
  if (message.fd < 0) {
    return FailErrno(EMFILE, "pass a file to process {}", Raw(pid));
  }
  return message.fd;
}

// Returns the number that `file` gets in the process.
Result<int> PassFd(HeldProcess& process, HostPid pid, const UniqueFd& file) {
  SocketPairFds pair{};
  SSI_ASSIGN(const RemoteAddr scratch,
             process.Place(std::as_bytes(std::span(pair))));
  SSI_TRY(process.calls().MustCall("socketpair", SYS_socketpair,
                                   {AF_UNIX, SOCK_SEQPACKET, 0, Raw(scratch)}));
  SSI_ASSIGN(pair, ReadObject<SocketPairFds>(pid, scratch));
  auto passed = PassThrough(process, pid, pair, scratch, file.get());
  SSI_TRY(process.Close(pair[0]));
  SSI_TRY(process.Close(pair[1]));
  return passed;
}

// Replaces `old` by the process's fd `passed`.
Status Install(const JobFds& fds, const JobFd& old, int passed) {
  const auto watches = WatchesOf(fds, old);
  const int flags = FdInfo::Read(old.pid, old.file.fd).flags & O_CLOEXEC;
  SSI_ASSIGN(auto process, HeldProcess::Hold(old.pid));
  SSI_TRY(
      process->calls().MustCall("dup3", SYS_dup3,
                                {FdArgument(passed), FdArgument(old.file.fd),
                                 static_cast<std::uint64_t>(flags)}));
  for (const EpollWatch& watch : watches) {
    SSI_ASSIGN(const RemoteAddr event,
               process->Place(std::as_bytes(std::span(&watch.event, 1))));
    SSI_ASSIGN(const auto added,
               process->calls().Call(SYS_epoll_ctl,
                                     {FdArgument(watch.epoll), EPOLL_CTL_ADD,
                                      FdArgument(old.file.fd), Raw(event)}));
    // EEXIST: an earlier process shares the epoll instance.
    if (added != 0 && added != -EEXIST) {
      return FailErrno(static_cast<int>(-added), "epoll_ctl in process {}",
                       Raw(old.pid));
    }
  }
  return {};
}

// Passes the file to all processes first. That can fail at a limit, and must
// not leave them with different descriptions.
Status PassAndInstall(const JobFds& fds, const JobFds& holders,
                      const UniqueFd& file, std::vector<int>& passed) {
  for (const JobFd& holder : holders) {
    SSI_ASSIGN(auto process, HeldProcess::Hold(holder.pid));
    SSI_ASSIGN(const int fd, PassFd(*process, holder.pid, file));
    passed.push_back(fd);
  }
  for (std::size_t i = 0; i < holders.size(); ++i) {
    SSI_TRY(Install(fds, holders[i], passed[i]));
  }
  return {};
}

}  // namespace

Status ReplaceDescription(const JobFds& fds, const FdLocation& old,
                          const UniqueFd& replacement) {
  const auto first = std::ranges::find_if(fds, [&old](const JobFd& fd) {
    return Raw(fd.pid) == old.pid() && fd.file.fd == old.fd();
  });
  if (first == fds.end()) {
    return FailErrno(EBADF, "fd {} of process {}", old.fd(), old.pid());
  }
  JobFds holders;
  std::ranges::copy_if(
      fds, std::back_inserter(holders),
      [&first](const JobFd& fd) { return fd.SharesDescription(*first); });
  const int flags = FdInfo::Read(first->pid, old.fd()).flags;
  if ((flags & O_PATH) == 0 &&
      ::fcntl(replacement.get(), F_SETFL, flags) != 0) {
    return FailErrno(errno, "set the flags of {}", first->file.name);
  }
  std::vector<int> passed;
  Status replaced = PassAndInstall(fds, holders, replacement, passed);
  for (std::size_t i = 0; i < passed.size(); ++i) {
    SSI_ASSIGN(auto process, HeldProcess::Hold(holders[i].pid));
    SSI_TRY(process->Close(passed[i]));
  }
  return replaced;
}

}  // namespace ssi::checkpoint
