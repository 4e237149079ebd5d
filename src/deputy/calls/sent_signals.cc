#include "deputy/calls/sent_signals.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "process/descriptors/pidfd_target.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

bool IsForThread(const PidFdTarget& target, std::uint64_t flags) {
  constexpr std::uint64_t kToThread = 1;  // PIDFD_SIGNAL_THREAD
  return flags == kToThread || (flags == 0 && target.of_thread);
}

// Decodes rt_tgsigqueueinfo(2), and pidfd_send_signal(2) with a siginfo. A
// kernel-generated siginfo already shows whether it is thread-directed.
std::optional<SignalToThread> SignalForThread(
    HostPid caller, const supervisor::LaidOutCall& call,
    std::span<const std::byte> window) {
  SignalToThread signal;
  bool queues =
      call.nr == SYS_rt_tgsigqueueinfo || call.nr == SYS_pidfd_send_signal;
  if (!queues || call.buffer_count != 1 ||
      call.buffers[0].length != sizeof signal.info) {
    return std::nullopt;
  }
  std::memcpy(&signal.info, window.data() + call.offsets[0],
              sizeof signal.info);
  if (call.nr == SYS_rt_tgsigqueueinfo) {
    signal.process = HostPid{static_cast<pid_t>(call.args[0])};
    signal.thread = HostPid{static_cast<pid_t>(call.args[1])};
    signal.info.si_signo = static_cast<int>(call.args[2]);
    return signal;
  }
  auto target = TargetOfPidFd(caller, static_cast<int>(call.args[0]));
  if (!target || !IsForThread(*target, call.args[3])) {
    return std::nullopt;
  }
  signal.process = target->process;
  signal.thread = target->thread;
  return signal;
}

}  // namespace

std::optional<Task> SentSignals::ReceiverOf(
    const supervisor::LaidOutCall& call) const {
  const HostPid first{static_cast<pid_t>(call.args[0])};
  switch (call.nr) {
    case SYS_kill:
    case SYS_rt_sigqueueinfo:
      return Task{.process = first == HostPid{}
                                 ? HostPid{-::getpgid(Raw(caller_))}
                                 : first};
    case SYS_pidfd_send_signal: {
      constexpr std::uint64_t kToGroup = 4;  // PIDFD_SIGNAL_PROCESS_GROUP
      const auto target = TargetOfPidFd(caller_, Raw(first));
      if (!target || call.args[3] == kToGroup) {
        return Task{.process = HostPid{-1}};
      }
      return Task{target->process, IsForThread(*target, call.args[3])
                                       ? target->thread
                                       : HostPid{}};
    }
    case SYS_tkill:
      return Task{ProcessOf(first), first};
    case SYS_tgkill:
    case SYS_rt_tgsigqueueinfo:
      return Task{first, HostPid{static_cast<pid_t>(call.args[1])}};
    default:
      return std::nullopt;
  }
}

void SentSignals::Before(const supervisor::LaidOutCall& call,
                         std::span<const std::byte> window) {
  signal_ = SignalForThread(caller_, call, window);
  if (signal_) {
    tell_(*signal_, true);
  }
}

void SentSignals::After(std::int64_t result) {
  if (signal_ && result != 0) {
    tell_(*signal_, false);
  }
}

}  // namespace ssi
