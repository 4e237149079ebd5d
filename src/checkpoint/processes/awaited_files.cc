#include "checkpoint/processes/awaited_files.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <vector>

#include <climits>

#include "process/memory/memory.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

// Empty if that is not readable memory.
template <typename T>
std::vector<T> ArrayArgument(HostPid thread, std::uint64_t address,
                             std::uint64_t count) {
  constexpr std::uint64_t kMostDescriptors = 1 << 20;
  std::vector<T> array(count <= kMostDescriptors ? count : 0);
  return ReadMemory(thread, RemoteAddr{address},
                    std::as_writable_bytes(std::span(array)))
             ? array
             : std::vector<T>();
}

std::set<int> FdsAwaitedBy(HostPid thread, std::uint64_t number,
                           const CallArgs& args) {
  std::set<int> fds;
  switch (number) {
    case SYS_read:
    case SYS_readv:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
    case SYS_splice:
      fds.insert(static_cast<int>(args[0]));
      break;
    // After a stop, poll(2) goes on as this call, with its arguments in place.
    case SYS_restart_syscall:
    case SYS_poll:
    case SYS_ppoll:
      for (const pollfd& one : ArrayArgument<pollfd>(
               thread, args[0], static_cast<unsigned>(args[1]))) {
        if ((one.events & (POLLIN | POLLRDNORM)) != 0) {
          fds.insert(one.fd);
        }
      }
      break;
    case SYS_select:
    case SYS_pselect6: {
      const auto count = static_cast<unsigned>(args[0]);
      const auto bits = ArrayArgument<std::uint8_t>(
          thread, args[1], (count + CHAR_BIT - 1) / CHAR_BIT);
      for (unsigned fd = 0; fd < count && !bits.empty(); ++fd) {
        if ((bits[fd / CHAR_BIT] & (1U << (fd % CHAR_BIT))) != 0) {
          fds.insert(static_cast<int>(fd));
        }
      }
      break;
    }
    default:
      break;
  }
  return fds;
}

// From lines like "tfd: 5 events: 19 data: 5 pos:0 ino:1f3a sdev:8".
void AddWatchedByEpoll(const FdInfo& epoll, std::set<std::uint64_t>& inodes) {
  std::istringstream lines(epoll.text);
  for (std::string line; std::getline(lines, line);) {
    const auto field = [&line](std::string_view name) {
      constexpr int kHexadecimal = 16;
      return line.contains(name)
                 ? std::strtoull(&line[line.find(name) + name.size()], nullptr,
                                 kHexadecimal)
                 : 0;
    };
    if ((field(" events:") & (EPOLLIN | EPOLLRDNORM)) != 0) {
      inodes.insert(field(" ino:"));
    }
  }
}

}  // namespace

AwaitedFiles ReadAwaitedFiles(HostPid process,
                              std::span<const OpenFile> files) {
  constexpr auto kWritingCalls = std::to_array<std::uint64_t>(
      {SYS_write, SYS_writev, SYS_pwrite64, SYS_sendto, SYS_sendmsg});
  AwaitedFiles awaited;
  std::set<int> fds;
  bool is_known = true;
  const auto threads = ThreadsOf(process).value_or(std::vector<HostPid>());
  for (const HostPid thread : threads) {
    const auto call = ReadThreadCall(thread);
    is_known = is_known && (call || HasExited(thread));
    awaited.is_running = awaited.is_running || (call && call->running);
    if (call && call->number) {
      fds.merge(FdsAwaitedBy(thread, *call->number, call->args));
      awaited.is_passing_on =
          threads.size() == 1 &&
          std::ranges::contains(kWritingCalls, *call->number);
    }
  }
  for (const OpenFile& file : files) {
    if (file.name == "anon_inode:[eventpoll]") {
      AddWatchedByEpoll(FdInfo::Read(process, file.fd), awaited.inodes);
    } else if (!is_known || fds.contains(file.fd)) {
      awaited.inodes.insert(file.inode);
    }
  }
  return awaited;
}

}  // namespace ssi::checkpoint
