#include "process/tracing/injector.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/abort_rseq.h"
#include "process/tracing/signal_requeue.h"
#include "process/tracing/stop_storm.h"

namespace ssi {

namespace {

// Single-stepping over a syscall raises SIGTRAP. A pending SIGTRAP of the
// program would be mistaken for it, and SIG_IGN would be reset. In those cases
// block SIGTRAP and use syscall stops instead, which takes 50 % longer.
std::uint64_t MaskForCalls(const Tracee& tracee) {
  auto queues = ReadSignalQueues(tracee.pid());
  bool in_use =
      queues && (queues->IsPending(SIGTRAP) || queues->Ignores(SIGTRAP));
  return in_use ? kAllSignals | SignalBit(SIGTRAP) : kAllSignals;
}

Result<Stop> NextStop(const Tracee& tracee, bool& stop_pending,
                      std::uint64_t& cloned) {
  SSI_ASSIGN(Stop stop, tracee.Wait());
  if (stop.Dead()) {
    return Fail(ErrorCode::kGone, "process {} died: {}", Raw(tracee.pid()),
                stop.Describe());
  }
  if (stop.kind == Stop::Kind::kSignal && stop.value == SIGSTOP) {
    stop_pending = true;
  } else if (stop.kind == Stop::Kind::kSignal && stop.value != SIGTRAP) {
    // The syscall itself faulted, which the ones that we inject never should.
    return Fail(ErrorCode::kSystem, "signal {} during an injected call",
                stop.value);
  }
  if (stop.kind == Stop::Kind::kClone) {
    SSI_ASSIGN(cloned, tracee.GetEventMessage());
  }
  return stop;
}

// Runs a syscall through its entry and exit stops, then into the signal
// delivery path.
Status RunToResult(const Tracee& tracee, bool& stop_pending,
                   std::uint64_t& cloned) {
  SSI_TRY(tracee.StepToSyscall());
  StopStorm storm;
  for (bool entered = false;;) {
    SSI_ASSIGN(Stop stop, NextStop(tracee, stop_pending, cloned));
    if (stop.kind == Stop::Kind::kSyscall && std::exchange(entered, true)) {
      return EnterDelivery(tracee, 0, stop_pending);
    }
    storm.OnStop(tracee);
    SSI_TRY(tracee.StepToSyscall());
  }
}

}  // namespace

Result<Injector> Injector::Begin(const Tracee& tracee,
                                 RemoteAddr syscall_instruction) {
  SSI_ASSIGN(auto saved, tracee.GetRegisters());
  // An rseq critical section never contains a syscall.
  if (!saved.InCall()) {
    (void)AbortRseq(tracee, tracee.GetRseq().value_or(RseqConfiguration{}),
                    saved);
  }
  SSI_ASSIGN(auto mask, tracee.GetSignalMask());
  // Without a mask, a signal such as SIGWINCH would turn the stop after a step
  // into its signal-delivery-stop.
  SSI_TRY(tracee.SetSignalMask(MaskForCalls(tracee)));
  return Injector(tracee, syscall_instruction, saved, mask);
}

Status Injector::RunToTrap() {
  StopStorm storm;
  for (;;) {
    SSI_ASSIGN(Stop stop, NextStop(tracee_, stop_pending_, cloned_));
    if (stop.kind == Stop::Kind::kSignal && stop.value == SIGTRAP) {
      if (!IsSentTrap(tracee_, stop)) {
        return {};
      }
      // A SIGTRAP for the program has just arrived: requeue it. If the step's
      // own trap came later it is lost, because only one can be pending.
      SSI_TRY(EnterDelivery(tracee_, SIGTRAP, stop_pending_));
      SSI_ASSIGN(auto registers, tracee_.GetRegisters());
      return registers.ip() == instruction_
                 ? RunToResult(tracee_, stop_pending_, cloned_)
                 : Status();
    }
    // Continue past seccomp stops, our own earlier INTERRUPT and clone events.
    storm.OnStop(tracee_);
    SSI_TRY(tracee_.SingleStep());
  }
}

Result<std::int64_t> Injector::Call(std::uint64_t nr, const CallArgs& args) {
  SSI_TRY(tracee_.SetRegisters(saved_.ForCall(instruction_, nr, args)));
  SSI_ASSIGN(std::uint64_t mask, tracee_.GetSignalMask());
  if ((mask & SignalBit(SIGTRAP)) != 0) {
    SSI_TRY(RunToResult(tracee_, stop_pending_, cloned_));
  } else {
    SSI_TRY(tracee_.SingleStep());
    SSI_TRY(RunToTrap());
  }
  SSI_ASSIGN(auto registers, tracee_.GetRegisters());
  return registers.result();
}

Result<HostPid> Injector::CloneThread(std::uint64_t nr, const CallArgs& args) {
  cloned_ = 0;
  // A pending stop makes clone fail with ERESTARTNOINTR (copy_process,
  // kernel/fork.c). The stop is consumed by the time of the retry.
  constexpr int kMaxTries = 16;
  for (int i = 0; i < kMaxTries; ++i) {
    SSI_ASSIGN(std::int64_t result, Call(nr, args));
    if (result == kRestartNoIntr) {
      continue;
    }
    if (result < 0) {
      return FailErrno(static_cast<int>(-result), "clone in process {}",
                       Raw(tracee_.pid()));
    }
    break;
  }
  if (cloned_ == 0) {
    return Fail(ErrorCode::kSystem, "a new thread of {} is not traced",
                Raw(tracee_.pid()));
  }
  return HostPid{static_cast<pid_t>(cloned_)};
}

Status Injector::RequeueCurrentSignal(int signal) {
  SSI_TRY(EnterDelivery(tracee_, signal, stop_pending_));
  return tracee_.SetSignalMask(MaskForCalls(tracee_));
}

Result<std::uint64_t> Injector::MustCall(const char* what, std::uint64_t nr,
                                         const CallArgs& args) {
  SSI_ASSIGN(std::int64_t result, Call(nr, args));
  if (result < 0 && result > -4096) {
    return FailErrno(static_cast<int>(-result), "{} in process {}", what,
                     Raw(tracee_.pid()));
  }
  return static_cast<std::uint64_t>(result);
}

Result<std::int64_t> Injector::CallAndInterrupt(std::uint64_t nr,
                                                const CallArgs& args) {
  SSI_TRY(tracee_.SetSignalMask(kAllSignals | SignalBit(SIGTRAP)));
  SSI_TRY(tracee_.SetRegisters(saved_.ForCall(instruction_, nr, args)));
  SSI_TRY(tracee_.StepToSyscall());
  bool entered = false;
  StopStorm storm;
  for (;;) {
    SSI_ASSIGN(Stop stop, NextStop(tracee_, stop_pending_, cloned_));
    if (stop.kind == Stop::Kind::kSyscall) {
      if (entered) {
        break;  // the syscall-exit-stop
      }
      entered = true;
      // The interrupt stays pending until the syscall blocks or completes. The
      // syscall-exit-stop then clears it: "any trap clears pending STOP trap"
      // (kernel/signal.c, ptrace_stop; tested on 6.18).
      SSI_TRY(tracee_.Interrupt());
    }
    storm.OnStop(tracee_);
    SSI_TRY(tracee_.StepToSyscall());
  }
  SSI_ASSIGN(auto registers, tracee_.GetRegisters());
  return registers.result();
}

Status Injector::End() {
  SSI_TRY(tracee_.SetRegisters(saved_));
  return tracee_.SetSignalMask(KeepBlocked());
}

std::uint64_t Injector::KeepBlocked() {
  if (std::exchange(stop_pending_, false)) {
    // The siginfo is lost, but a program cannot see that of SIGSTOP.
    StopAgain(tracee_.pid());
  }
  return mask_;
}

Result<RemoteAddr> FindSyscallInstruction(HostPid pid) {
  SSI_ASSIGN(auto areas, ReadVmaRanges(pid));
  for (const auto& area : areas) {
    if (area.kind == Vma::Kind::kVdso) {
      return FindSyscallInstruction(pid, area.start, area.end);
    }
  }
  return Fail(ErrorCode::kUnsupported, "process {} has no vdso", Raw(pid));
}

Result<RemoteAddr> FindSyscallInstruction(HostPid pid, std::uint64_t vdso_start,
                                          std::uint64_t vdso_end) {
  if (vdso_end <= vdso_start || vdso_end - vdso_start > 1 << 20) {
    return Fail(ErrorCode::kUnsupported, "process {} has no vdso", Raw(pid));
  }
  std::vector<std::byte> code(vdso_end - vdso_start);
  SSI_TRY(ReadMemory(pid, RemoteAddr{vdso_start}, code));
  constexpr std::array kSyscall = {std::byte{0x0f}, std::byte{0x05}};
  auto at =
      std::search(code.begin(), code.end(), kSyscall.begin(), kSyscall.end());
  if (at == code.end()) {
    return Fail(ErrorCode::kUnsupported, "no syscall instruction in the vdso");
  }
  return RemoteAddr{vdso_start + static_cast<std::uint64_t>(at - code.begin())};
}

}  // namespace ssi
