#include "process/tracing/stepped_calls.h"

#include "process/memory/memory.h"
#include "process/tracing/abort_rseq.h"
#include "process/tracing/injector.h"
#include "process/tracing/signal_requeue.h"

namespace ssi {

namespace {

// What the thread has been stepped past.
struct PassedStops {
  bool sigstop = false;
  bool group_stop = false;
};

Result<__ptrace_syscall_info> AwaitStep(const Tracee& thread,
                                        PassedStops& passed) {
  SSI_ASSIGN(const Stop stop, thread.Peek());
  if (stop.Dead() || stop.kind == Stop::Kind::kExiting) {
    return Fail(ErrorCode::kGone, "process {} has ended", Raw(thread.pid()));
  }
  if (stop.kind == Stop::Kind::kSignal && stop.value != SIGSTOP) {
    return Fail(ErrorCode::kSystem, "signal {} during an injected call",
                stop.value);
  }
  passed.sigstop |= stop.kind == Stop::Kind::kSignal;
  passed.group_stop |= stop.kind == Stop::Kind::kGroupStop;
  return thread.GetCallInfo();
}

Status RepeatStops(const Tracee& thread, const PassedStops& passed) {
  SSI_TRY(passed.group_stop ? thread.Interrupt() : Status());
  if (passed.sigstop) {
    StopAgain(thread.pid());
  }
  return {};
}

Result<std::int64_t> StepToCallExit(const Tracee& thread, PassedStops& passed) {
  for (;;) {
    SSI_TRY(thread.StepToSyscall());
    SSI_ASSIGN(const auto call, AwaitStep(thread, passed));
    if (call.op == PTRACE_SYSCALL_INFO_EXIT) {
      return call.exit.rval;
    }
  }
}

// Avoids reading the memory map if the thread is at a `syscall` or just past
// one.
Result<RemoteAddr> SyscallNear(HostPid thread, RemoteAddr ip) {
  constexpr std::uint16_t kSyscall = 0x050f;
  for (const RemoteAddr at : {RemoteAddr{Raw(ip) - sizeof kSyscall}, ip}) {
    if (ReadObject<std::uint16_t>(thread, at).value_or(0) == kSyscall) {
      return at;
    }
  }
  return FindSyscallInstruction(thread);
}

// Runs a postponed call up to its seccomp stop. All signals must be blocked.
Status ReturnToSeccompStop(const Tracee& thread) {
  for (PassedStops passed;;) {
    SSI_TRY(thread.Continue());
    SSI_ASSIGN(const auto call, AwaitStep(thread, passed));
    if (call.op == PTRACE_SYSCALL_INFO_SECCOMP) {
      return RepeatStops(thread, passed);
    }
  }
}

}  // namespace

Status InjectCalls(const Tracee& thread, const CallSequence& calls) {
  SSI_ASSIGN(Registers saved, thread.GetRegisters());
  SSI_ASSIGN(const RemoteAddr instruction,
             SyscallNear(thread.pid(), saved.ip()));
  if (!saved.InCall()) {
    (void)AbortRseq(thread, thread.GetRseq().value_or(RseqConfiguration{}),
                    saved);
  }
  SSI_ASSIGN(const std::uint64_t mask, thread.GetSignalMask());
  SSI_TRY(thread.SetSignalMask(UINT64_MAX));
  PassedStops passed;
  Status status = calls([&](std::uint64_t nr,
                            const CallArgs& args) -> Result<std::uint64_t> {
    SSI_TRY(thread.SetRegisters(saved.ForCall(instruction, nr, args)));
    SSI_ASSIGN(const std::int64_t result, StepToCallExit(thread, passed));
    if (result < 0) {
      return FailErrno(static_cast<int>(-result),
                       "system call {} in process {}", nr, Raw(thread.pid()));
    }
    return static_cast<std::uint64_t>(result);
  });
  SSI_TRY(thread.SetRegisters(saved));
  SSI_TRY(thread.SetSignalMask(mask));
  SSI_TRY(RepeatStops(thread, passed));
  return status;
}

Status FinishCurrentCall(const Tracee& thread) {
  PassedStops unused;  // no signal is delivered within a call
  SSI_TRY(StepToCallExit(thread, unused));
  return {};
}

Status PostponeCall(const Tracee& thread) {
  SSI_ASSIGN(Registers registers, thread.GetRegisters());
  registers.RewindCall(registers.call_number());
  SSI_TRY(thread.SetRegisters(registers));
  return FinishCurrentCall(thread);
}

Status InjectInSeccompStop(const Tracee& thread, const CallSequence& calls) {
  SSI_ASSIGN(const auto call, thread.GetCallInfo());
  if (call.op != PTRACE_SYSCALL_INFO_SECCOMP) {
    return Fail(ErrorCode::kUnsupported, "thread {} is not in a trapped call",
                Raw(thread.pid()));
  }
  SSI_ASSIGN(const std::uint64_t mask, thread.GetSignalMask());
  SSI_TRY(PostponeCall(thread));
  SSI_TRY(thread.SetSignalMask(UINT64_MAX));
  Status status = InjectCalls(thread, calls);
  SSI_TRY(ReturnToSeccompStop(thread));
  SSI_TRY(thread.SetSignalMask(mask));
  return status;
}

}  // namespace ssi
