#include "supervisor/tracer/signal_shield.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <new>
#include <thread>

#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"

namespace ssi {

namespace {

SignalShield*& InstalledShield() {
  static SignalShield* shield = nullptr;
  return shield;
}

bool MayIncludeSigterm(const auto& mask) {
  return !mask || (*mask & SignalBit(SIGTERM)) != 0;
}

bool HasSignalFdForSigterm(HostPid process) {
  const HostPid thread = LivingThread(process);
  return std::ranges::any_of(
      FdLinksOf(thread).value_or(FdLinks()), [thread](const FdLink& link) {
        return link.target == "anon_inode:[signalfd]" &&
               MayIncludeSigterm(StatusNumber(
                   ReadProc(thread, fmt::format("fdinfo/{}", link.fd))
                       .value_or(""),
                   "sigmask", 16));
      });
}

}  // namespace

bool HasPendingSignal(HostPid process, int signal) {
  const auto queues = ReadSignalQueues(process);
  return queues && queues->IsPending(signal) &&
         !HasExited(LivingThread(process));
}

Result<std::shared_ptr<SignalShield>> SignalShield::Make(
    const std::atomic<bool>* hold) {
  void* memory = ::mmap(nullptr, sizeof(SignalShield), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    return FailErrno(errno, "map shared memory");
  }
  return std::shared_ptr<SignalShield>(
      new (memory) SignalShield(hold),
      [](SignalShield* shield) { ::munmap(shield, sizeof *shield); });
}

SignalShield* SignalShield::Current() {
  return InstalledShield();
}

void SignalShield::Install() {
  InstalledShield() = this;
}

void SignalShield::OnAttached(std::span<const HostPid> processes) {
  if (state_ == State::kUntraced) {
    state_ = std::ranges::any_of(processes, HasSignalFdForSigterm)
                 ? State::kBypassed
                 : State::kComplete;
  }
}

void SignalShield::OnCall(HostPid thread, std::uint64_t nr,
                          const CallArgs& args) {
  const auto names_sigterm = [thread](std::uint64_t set) {
    return MayIncludeSigterm(
        ReadObject<std::uint64_t>(thread, RemoteAddr{set}));
  };
  if ((nr == SYS_rt_sigtimedwait && names_sigterm(args[0])) ||
      ((nr == SYS_signalfd || nr == SYS_signalfd4) && names_sigterm(args[1])) ||
      (nr == SYS_rt_sigpending &&
       MayIncludeSigterm(Tracee(thread).GetSignalMask()))) {
    OnBypassed();
  }
}

bool SignalShield::Suppresses(const Tracee& thread, int signal) {
  if (signal != SIGTERM && signal != SIGTSTP && signal != SIGCONT) {
    return false;
  }
  const auto info = thread.GetSignalInfo();
  if (!info || info->si_code != SI_USER || info->si_pid != 0) {
    return false;
  }
  // In a nested namespace, the task's own signals look the same.
  const bool is_nested = ProcLink(thread.pid(), "ns/pid") !=
                         ProcLink(HostPid{::getpid()}, "ns/pid");
  if (is_nested && signal == SIGTERM) {
    OnBypassed();
  }
  return !is_nested;
}

void SignalShield::AwaitRelease() const {
  while (hold_ != nullptr && *hold_) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

}  // namespace ssi
