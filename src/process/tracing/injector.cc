#include "process/tracing/injector.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "process/tracing/abort_sequence.h"
#include "process/memory/memory.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/stop_again.h"
#include "process/tracing/stop_storm.h"

namespace ssi {

namespace {

// A step over the call ends in a SIGTRAP. Where the program has one waiting, or
// ignores it, that would be taken for the step's, or lose the program's action:
// then SIGTRAP is blocked, and the calls are followed by their own stops, which
// takes half as long again.
std::uint64_t MaskForCalls(const Tracee& tracee) {
  auto queues = ReadSignalQueues(tracee.pid());
  bool in_use = queues && (queues->Pends(SIGTRAP) || queues->Ignores(SIGTRAP));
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
    // A fault of the call's own making: ours are chosen not to have any.
    return Fail(ErrorCode::kSystem, "signal {} during an injected call",
                stop.value);
  }
  if (stop.kind == Stop::Kind::kClone) {
    SSI_ASSIGN(cloned, tracee.GetEventMessage());
  }
  return stop;
}

// Through a call by its two stops, and on into the signal path.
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
  // No sequence has a system call in it.
  if (!saved.InCall()) {
    (void)AbortSequence(tracee, tracee.GetRseq().value_or(RseqConfiguration{}),
                        saved);
  }
  SSI_ASSIGN(auto mask, tracee.GetSignalMask());
  // Without a mask a SIGWINCH makes the stop after a step a delivery stop.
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
      // It has just come: back with it. The trap of the step is lost where that
      // came later, for of one number only one waits.
      SSI_TRY(EnterDelivery(tracee_, SIGTRAP, stop_pending_));
      SSI_ASSIGN(auto registers, tracee_.GetRegisters());
      return registers.ip() == instruction_
                 ? RunToResult(tracee_, stop_pending_, cloned_)
                 : Status();
    }
    // Seccomp stops, our own earlier INTERRUPT, clone events: go on.
    storm.OnStop(tracee_);
    SSI_TRY(tracee_.SingleStep());
  }
}

Result<std::int64_t> Injector::Call(std::uint64_t number,
                                    const CallArgs& args) {
  SSI_TRY(tracee_.SetRegisters(saved_.ForCall(instruction_, number, args)));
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

Result<HostPid> Injector::CloneThread(std::uint64_t number,
                                      const CallArgs& args) {
  cloned_ = 0;
  // A stop that pends ends it before it begins (copy_process, kernel/fork.c);
  // made again, it has been taken.
  constexpr int kMostTries = 16;
  for (int i = 0; i < kMostTries; ++i) {
    SSI_ASSIGN(std::int64_t result, Call(number, args));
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

Status Injector::HandBack(int signal) {
  SSI_TRY(EnterDelivery(tracee_, signal, stop_pending_));
  return tracee_.SetSignalMask(MaskForCalls(tracee_));
}

Result<std::uint64_t> Injector::MustCall(const char* what, std::uint64_t number,
                                         const CallArgs& args) {
  SSI_ASSIGN(std::int64_t result, Call(number, args));
  if (result < 0 && result > -4096) {
    return FailErrno(static_cast<int>(-result), "{} in process {}", what,
                     Raw(tracee_.pid()));
  }
  return static_cast<std::uint64_t>(result);
}

Result<std::int64_t> Injector::CallAndInterrupt(std::uint64_t number,
                                                const CallArgs& args) {
  SSI_TRY(tracee_.SetSignalMask(kAllSignals | SignalBit(SIGTRAP)));
  SSI_TRY(tracee_.SetRegisters(saved_.ForCall(instruction_, number, args)));
  SSI_TRY(tracee_.StepToSyscall());
  bool entered = false;
  StopStorm storm;
  for (;;) {
    SSI_ASSIGN(Stop stop, NextStop(tracee_, stop_pending_, cloned_));
    if (stop.kind == Stop::Kind::kSyscall) {
      if (entered) {
        break;  // its exit stop
      }
      entered = true;
      // Pends until the call has begun to wait, or is over. Then its exit stop
      // comes, which takes the interrupt away: "any trap clears pending STOP
      // trap" (kernel/signal.c, ptrace_stop; tried on 6.18).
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
    // Its siginfo is gone, but for SIGSTOP nobody can see it.
    StopAgain(tracee_.pid());
  }
  return mask_;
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
