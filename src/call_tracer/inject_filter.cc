#include "call_tracer/inject_filter.h"

#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <functional>

#include "call_tracer/real_ids.h"
#include "call_tracer/trapped_calls.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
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

Result<std::int64_t> StepToCallExit(const Tracee& thread, PassedStops& passed) {
  for (;;) {
    SSI_TRY(thread.StepToSyscall());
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
    SSI_ASSIGN(const auto call, thread.GetCallInfo());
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

using InjectedCall =
    std::function<Result<std::uint64_t>(std::uint64_t nr, const CallArgs&)>;

Status InjectCalls(const Tracee& thread,
                   const std::function<Status(const InjectedCall&)>& calls) {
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
  SSI_TRY(passed.group_stop ? thread.Interrupt() : Status());
  if (passed.sigstop) {
    StopAgain(thread.pid());
  }
  return status;
}

// Returns the result of seccomp(2). Without SPEC_ALLOW, kernels before 5.16
// would slow the process down with a mitigation.
Result<std::uint64_t> LoadFilter(HostPid thread, const InjectedCall& call,
                                 const std::vector<sock_filter>& filter,
                                 std::uint64_t flags) {
  const auto code = std::as_bytes(std::span(filter));
  const std::uint64_t size = code.size() + sizeof(sock_fprog);
  SSI_ASSIGN(const std::uint64_t at,
             call(SYS_mmap, {0, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS, UINT64_MAX, 0}));
  const sock_fprog program{static_cast<unsigned short>(filter.size()),
                           reinterpret_cast<sock_filter*>(at)};
  SSI_TRY(WriteMemory(thread, RemoteAddr{at}, code));
  SSI_TRY(WriteObject(thread, RemoteAddr{at + code.size()}, program));
  const CallArgs args = {SECCOMP_SET_MODE_FILTER,
                         flags | SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                         at + code.size(),
                         0,
                         0,
                         kOwnFilterMark};
  auto result = call(SYS_seccomp, args);
  if (!result && result.error().sys_errno == EACCES) {
    SSI_TRY(call(SYS_prctl, {PR_SET_NO_NEW_PRIVS, 1}));
    result = call(SYS_seccomp, args);
  }
  if (result || result.error().code != ErrorCode::kGone) {
    SSI_TRY(call(SYS_munmap, {at, size}));
  }
  return result;
}

std::vector<sock_filter> IdFilterFor(const Tracee& thread,
                                     std::uint32_t action) {
  constexpr std::size_t kStartBrk = 47;
  const auto stat = StatFields::Read(thread.pid());
  return BuildIdFilter(action,
                       stat ? stat->Unsigned(kStartBrk).value_or(0) : 0);
}

}  // namespace

Status PostponeCall(const Tracee& thread) {
  SSI_ASSIGN(Registers registers, thread.GetRegisters());
  registers.RewindCall(registers.call_number());
  SSI_TRY(thread.SetRegisters(registers));
  PassedStops unused;  // no signal is delivered within a call
  SSI_TRY(StepToCallExit(thread, unused));
  return {};
}

Status InjectTraceFilter(const Tracee& thread, WatchedFds watched) {
  return InjectCalls(thread, [&](const InjectedCall& call) -> Status {
    SSI_ASSIGN(const std::uint64_t other,
               LoadFilter(thread.pid(), call,
                          BuildTrapFilter(SECCOMP_RET_TRACE, watched),
                          SECCOMP_FILTER_FLAG_TSYNC));
    return other == 0 ? Status()
                      : Fail(ErrorCode::kDenied,
                             "thread {} has another seccomp filter", other);
  });
}

Status InjectIdFilter(const Tracee& thread) {
  return InjectCalls(thread, [&](const InjectedCall& call) -> Status {
    SSI_TRY(LoadFilter(thread.pid(), call,
                       IdFilterFor(thread, SECCOMP_RET_TRACE),
                       SECCOMP_FILTER_FLAG_TSYNC));
    return {};
  });
}

Status InjectIdFilterAtExec(const Tracee& thread) {
  PassedStops unused;  // no signal is delivered within a call
  SSI_TRY(StepToCallExit(thread, unused));
  return InjectIdFilter(thread);
}

Result<UniqueFd> InjectNotifyFilter(const Tracee& thread) {
  SSI_ASSIGN(const UniqueFd process, PidFdOpen(Raw(ProcessOf(thread.pid()))));
  auto filter = BuildTrapFilter(SECCOMP_RET_USER_NOTIF, WatchedFds::All());
  if (ReadsRealIds(thread.pid())) {
    filter.pop_back();  // it allows all other calls
    std::ranges::copy(IdFilterFor(thread, SECCOMP_RET_USER_NOTIF),
                      std::back_inserter(filter));
  }
  Result<UniqueFd> listener;
  const auto inject = [&](const InjectedCall& call) -> Status {
    SSI_ASSIGN(const std::uint64_t fd,
               LoadFilter(thread.pid(), call, filter,
                          SECCOMP_FILTER_FLAG_NEW_LISTENER));
    listener = PidFdGetFd(process.get(), static_cast<int>(fd));
    SSI_TRY(call(SYS_close, {fd}));
    return {};
  };
  SSI_TRY(InjectCalls(thread, inject));
  return listener;
}

}  // namespace ssi
