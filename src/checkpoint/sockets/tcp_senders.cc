#include "checkpoint/sockets/tcp_senders.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <vector>

#include "checkpoint/processes/process_facts.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/transfer_trampoline.h"

namespace ssi::checkpoint {

namespace {

constexpr unsigned long kSenderOptions =
    PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE |
    PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC |
    PTRACE_O_TRACEEXIT;

// These fail with EINTR when ptrace wakes the thread, even if no signal handler
// runs (signal(7)); those on sockets only if the socket has a timeout.
constexpr auto kFailWhenWoken = std::to_array<std::uint64_t>(
    {SYS_epoll_wait, SYS_epoll_pwait, SYS_epoll_pwait2, SYS_rt_sigtimedwait,
     SYS_semop, SYS_semtimedop, SYS_io_getevents, SYS_accept, SYS_accept4,
     SYS_read, SYS_readv, SYS_recvfrom, SYS_recvmsg, SYS_recvmmsg, SYS_write,
     SYS_writev, SYS_sendto, SYS_sendmsg, SYS_sendmmsg});

struct SendingCall {
  int fd = -1;
  std::uint64_t flags = 0;  // as for send(2)
};

// Returns nullopt unless the call can send data or a FIN.
std::optional<SendingCall> AsSendingCall(const Registers& registers) {
  const CallArgs args = registers.args();
  const auto fd = static_cast<int>(args[0]);
  switch (registers.call_number()) {
    case SYS_write:
    case SYS_writev:
    case SYS_sendfile:
      return SendingCall{fd};
    case SYS_pwritev2:
      return (args[5] & RWF_NOWAIT) != 0 ? SendingCall{fd, MSG_DONTWAIT}
                                         : SendingCall{fd};
    case SYS_sendto:
    case SYS_sendmmsg:
      return SendingCall{fd, args[3]};
    case SYS_sendmsg:
      return SendingCall{fd, args[2]};
    case SYS_splice:
      return SendingCall{static_cast<int>(args[2])};
    case SYS_shutdown: {
      const auto how = static_cast<int>(args[1]);
      return how == SHUT_WR || how == SHUT_RDWR ? std::optional(SendingCall{fd})
                                                : std::nullopt;
    }
    default:
      return std::nullopt;
  }
}

// Returns the fds that the call passes to another process with SCM_RIGHTS.
std::vector<int> FdsPassedBy(HostPid thread, const Registers& registers) {
  constexpr std::size_t kMaxControlBytes = 4096;
  if (registers.call_number() != SYS_sendmsg) {
    return {};
  }
  msghdr message = ReadObject<msghdr>(thread, RemoteAddr{registers.args()[1]})
                       .value_or(msghdr{});
  std::vector<std::byte> control(
      std::min(message.msg_controllen, kMaxControlBytes));
  const RemoteAddr at{reinterpret_cast<std::uint64_t>(message.msg_control)};
  if (control.empty() || !ReadMemory(thread, at, control)) {
    return {};
  }
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  std::vector<int> fds;
  for (cmsghdr* header = CMSG_FIRSTHDR(&message); header != nullptr;
       header = CMSG_NXTHDR(&message, header)) {
    const auto room = static_cast<std::size_t>(
        control.data() + control.size() - reinterpret_cast<std::byte*>(header));
    if (header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS &&
        header->cmsg_len >= CMSG_LEN(0) && header->cmsg_len <= room) {
      const auto* first = reinterpret_cast<const int*>(CMSG_DATA(header));
      const std::size_t count = (header->cmsg_len - CMSG_LEN(0)) / sizeof(int);
      fds.insert(fds.end(), first, first + count);
    }
  }
  return fds;
}

// In doubt, a process that is alive counts as having such a socket.
template <typename Predicate>
bool HasSocketWith(HostPid process, Predicate matches_inode) {
  const HostPid thread = LivingThread(process);
  const auto files = ReadOpenFiles(thread);
  if (!files) {
    return !HasExited(LivingThread(process));
  }
  return std::ranges::any_of(*files, [&](const OpenFile& file) {
    return S_ISSOCK(file.mode) && matches_inode(file.inode);
  });
}

std::optional<Nanos> SendDeadlineOf(const TcpSocket& socket) {
  timeval time{};
  socklen_t size = sizeof time;
  ::getsockopt(socket.fd(), SOL_SOCKET, SO_SNDTIMEO, &time, &size);
  const Nanos limit = std::chrono::seconds(time.tv_sec) +
                      std::chrono::microseconds(time.tv_usec);
  return limit > Nanos(0) ? std::optional(SystemClock().Monotonic() + limit)
                          : std::nullopt;
}

}  // namespace

Status TcpSenders::Attach(std::span<const HostPid> processes) {
  for (const HostPid pid : processes) {
    if (!HasSocketWith(pid, [this](std::uint64_t inode) {
          return backlogs_.contains(inode);
        })) {
      continue;
    }
    not_resumed_.insert(pid);
    reported_stopped_.insert(pid);
    for (const HostPid tid : ThreadsOf(pid).value_or(std::vector<HostPid>())) {
      if (Status seized = Tracee(tid).Seize(kSenderOptions)) {
        Add(tid);
        PollThread(tid);
      } else if (!HasExited(tid)) {
        return seized;
      }
    }
  }
  return {};
}

void TcpSenders::Poll() {
  // One stop for each, so that busy senders do not starve the event loop.
  std::vector<HostPid> tids;
  tids.reserve(threads_.size());
  for (const auto& [tid, thread] : threads_) {
    tids.push_back(tid);
  }
  for (const HostPid tid : tids) {
    PollThread(tid);
  }
  for (const auto& [tid, thread] : threads_) {
    if (thread.blocked && (!backlogs_.contains(thread.blocked->inode) ||
                           thread.blocked->TimedOut())) {
      (void)Tracee(tid).Interrupt();
    }
  }
}

void TcpSenders::BeginDetach() {
  if (std::exchange(phase_, Phase::kDetaching) == Phase::kTracing) {
    for (const auto& [tid, thread] : threads_) {
      (void)Tracee(tid).Interrupt();
    }
  }
}

// A thread in execve(2) may already have taken its leader's tid.
bool TcpSenders::Contains(HostPid thread) const {
  return threads_.contains(thread) ||
         std::ranges::any_of(threads_, [thread](const auto& other) {
           return other.second.process == thread &&
                  other.second.call == CallKind::kExec;
         });
}

bool TcpSenders::IsStopped(HostPid thread) {
  const auto was_stopped = [&] {
    const auto found = threads_.find(thread);
    return found != threads_.end() &&
           found->second.last_stop.kind == Stop::Kind::kGroupStop;
  };
  if (!was_stopped()) {
    return false;
  }
  // After a SIGCONT it is either running or in a new ptrace stop.
  const auto stat = StatFields::ReadThread(thread);
  PollThread(thread);
  return stat && stat->state() == 't' && was_stopped();
}

std::optional<int> TcpSenders::TakeChange(HostPid process) {
  if (IsStopped(process)) {
    return reported_stopped_.insert(process).second
               ? std::optional(threads_.at(process).last_stop.value)
               : std::nullopt;
  }
  // A detach wakes a stopped thread briefly. The kernel reports after it.
  return phase_ == Phase::kTracing && threads_.contains(process) &&
                 reported_stopped_.erase(process) > 0
             ? std::optional(SIGCONT)
             : std::nullopt;
}

bool TcpSenders::HaveOpen(std::uint64_t inode) const {
  return std::ranges::any_of(threads_, [inode](const auto& thread) {
    return HasSocketWith(thread.second.process,
                         [inode](std::uint64_t its) { return its == inode; });
  });
}

TcpSenders::CallKind TcpSenders::KindOfCall(std::uint64_t number) {
  switch (number) {
    case SYS_fork:
    case SYS_vfork:
    case SYS_clone:
    case SYS_clone3:
      return CallKind::kClone;
    case SYS_execve:
    case SYS_execveat:
      return CallKind::kExec;
    default:
      return CallKind::kOther;
  }
}

void TcpSenders::Add(HostPid thread) {
  threads_[thread].process = ProcessOf(thread);
  // The event loop may have consumed the signal for its first stop.
  ::kill(::getpid(), SIGCHLD);
}

void TcpSenders::PollThread(HostPid thread) {
  const Tracee tracee(thread);
  const auto polled = tracee.WaitFor(Nanos(0));
  if (!polled) {
    OnThreadGone(thread);
    return;
  }
  const std::optional<Stop>& stop = *polled;
  if (!stop) {
    return;
  }
  if (DecodeWaitStatus(stop->raw).kind == Stop::Kind::kExiting) {
    OnExitStop(tracee);
  } else if (stop->Dead()) {
    threads_.erase(thread);
    // The supervisor reaps its own children.
    if (!IsProcess(thread) || ParentOf(thread) != ::getpid()) {
      ::waitpid(Raw(thread), nullptr, __WALL | WNOHANG);
    }
  } else if (const int signal = OnStop(tracee, *stop);
             phase_ == Phase::kDetaching) {
    if (tracee.Detach(signal)) {
      threads_.erase(thread);
    }
  } else if (stop->kind == Stop::Kind::kGroupStop) {
    (void)tracee.Listen();
  } else {
    (void)tracee.StepToSyscall(signal);
  }
}

// It was reaped, or has become the leader (ptrace(2), "execve(2) under
// ptrace").
void TcpSenders::OnThreadGone(HostPid thread) {
  const auto gone = threads_.extract(thread);
  if (gone.mapped().call == CallKind::kExec &&
      gone.mapped().process != thread) {
    Add(gone.mapped().process);
  }
}

void TcpSenders::OnExitStop(const Tracee& tracee) {
  // A thread that is killed in clone(2) reports no event for its child.
  if (threads_.at(tracee.pid()).call == CallKind::kClone) {
    if (const auto registers = tracee.GetRegisters();
        registers && registers->result() > 0) {
      Add(HostPid{static_cast<pid_t>(registers->result())});
    }
  }
  // A leader that exits before its threads could not be detached later.
  if (tracee.Detach()) {
    threads_.erase(tracee.pid());
  }
}

int TcpSenders::OnStop(const Tracee& tracee, const Stop& stop) {
  Thread& thread = threads_.at(tracee.pid());
  thread.last_stop = stop;
  thread.call = CallKind::kOther;
  switch (stop.kind) {
    case Stop::Kind::kSyscall:
      (void)OnSyscall(tracee);
      return 0;
    case Stop::Kind::kFork:
    case Stop::Kind::kVfork:
    case Stop::Kind::kClone:
      if (const auto child = tracee.GetEventMessage()) {
        Add(HostPid{static_cast<pid_t>(*child)});
      } else {
        thread.call = CallKind::kClone;  // killed: left to OnExitStop
      }
      return 0;
    case Stop::Kind::kExec:
      // This may have been another thread, whose tid is gone.
      thread.blocked.reset();
      for (auto& [tid, other] : threads_) {
        if (other.process == thread.process) {
          other.call = CallKind::kOther;
        }
      }
      return 0;
    case Stop::Kind::kSignal:
      return stop.value == SIGCONT && not_resumed_.erase(thread.process) > 0
                 ? 0
                 : stop.value;
    default:
      return 0;
  }
}

Status TcpSenders::OnSyscall(const Tracee& tracee) {
  SSI_ASSIGN(const auto call, tracee.GetCallInfo());
  SSI_ASSIGN(Registers registers, tracee.GetRegisters());
  if (call.op != PTRACE_SYSCALL_INFO_ENTRY) {
    // The PTRACE_INTERRUPT before a detach cuts a blocked send short.
    if (const auto cut = phase_ == Phase::kDetaching
                             ? FindPartialTransfer(tracee.pid(), registers)
                             : std::nullopt) {
      return ContinueInTrampoline(tracee, *cut);
    }
    OnExit(tracee.pid(), registers);
  } else if (phase_ == Phase::kTracing) {
    OnEntry(tracee.pid(), registers);
  } else {
    // The pending PTRACE_INTERRUPT would cut the call short.
    registers.RewindCall(registers.call_number());
  }
  return tracee.SetRegisters(registers);
}

void TcpSenders::OnEntry(HostPid thread, Registers& registers) {
  threads_.at(thread).call = KindOfCall(registers.call_number());
  // The process that receives the socket may not be traced.
  for (const int fd : FdsPassedBy(thread, registers)) {
    if (const TcpBacklog* passed = BacklogOf(thread, fd)) {
      Block(thread, passed->socket, registers);
      return;
    }
  }
  const auto call = AsSendingCall(registers);
  TcpBacklog* backlog = call ? BacklogOf(thread, call->fd) : nullptr;
  if (backlog == nullptr) {
    return;
  }
  if (registers.call_number() == SYS_shutdown) {
    backlog->ending = TcpEnding::kShutdown;
    if (static_cast<int>(registers.args()[1]) == SHUT_RDWR) {
      ::shutdown(backlog->socket.fd(), SHUT_RD);
    }
    registers.SkipCall(0);
  } else if (backlog->ending == TcpEnding::kShutdown) {
    if ((call->flags & MSG_NOSIGNAL) == 0) {
      ::tgkill(Raw(ProcessOf(thread)), Raw(thread), SIGPIPE);
    }
    registers.SkipCall(-EPIPE);
  } else if ((call->flags & MSG_DONTWAIT) != 0 ||
             (::fcntl(backlog->socket.fd(), F_GETFL) & O_NONBLOCK) != 0) {
    // BacklogOf has just got EAGAIN, so edge-triggered epoll will report room.
    registers.SkipCall(-EAGAIN);
  } else {
    Block(thread, backlog->socket, registers);
  }
}

void TcpSenders::OnExit(HostPid thread, Registers& registers) {
  if (const auto call = std::exchange(threads_[thread].blocked, std::nullopt)) {
    // With a timeout, SA_RESTART does not apply (signal(7)).
    const std::int64_t restart = call->deadline ? kRestartNoHand : kRestartSys;
    registers.SetInterrupted(call->number,
                             call->TimedOut() ? -EAGAIN : restart);
  } else if (registers.result() == -EINTR &&
             std::ranges::contains(kFailWhenWoken, registers.call_number())) {
    registers.SetInterrupted(registers.call_number(), kRestartNoHand);
  }
}

TcpBacklog* TcpSenders::BacklogOf(HostPid thread, int fd) {
  struct stat info {};
  if (::stat(FdPath(thread, fd).c_str(), &info) != 0 ||
      !S_ISSOCK(info.st_mode)) {
    return nullptr;
  }
  const auto found = backlogs_.find(info.st_ino);
  return found == backlogs_.end() || found->second.Flush() ? nullptr
                                                           : &found->second;
}

void TcpSenders::Block(HostPid thread, const TcpSocket& socket,
                       Registers& registers) {
  threads_[thread].blocked = BlockedCall{
      registers.call_number(), socket.Inode(), SendDeadlineOf(socket)};
  registers.ReplaceCall(SYS_pause, registers.args());
}

}  // namespace ssi::checkpoint
