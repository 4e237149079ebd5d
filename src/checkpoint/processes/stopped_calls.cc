#include "checkpoint/processes/stopped_calls.h"

#include <sys/syscall.h>

#include <vector>

#include <spdlog/spdlog.h>

#include "checkpoint/processes/held_process.h"
#include "process/descriptors/devices.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/transfer_trampoline.h"

namespace ssi::checkpoint {

namespace {

// Most threads need no attach, and those in a timed wait must not get one yet.
bool MayRestartUnchanged(HostPid thread, const ThreadCall& call) {
  switch (*call.number) {
    case SYS_semop:
    case SYS_getrandom:
      return true;
    case SYS_rt_sigtimedwait:
      return call.args[2] == 0;
    case SYS_semtimedop:
    case SYS_epoll_pwait2:
      return call.args[3] == 0;
    case SYS_read:
    case SYS_pread64:
      return DeviceOf(thread, static_cast<int>(call.args[0])) != Device::kNone;
    default:
      return false;
  }
}

Status ContinueTransfer(const Tracee& thread) {
  SSI_ASSIGN(const Registers registers, thread.GetRegisters());
  const auto cut = FindPartialTransfer(thread.pid(), registers);
  return cut ? ContinueInTrampoline(thread, *cut) : Status();
}

Status ContinueStoppedCall(HostPid tid) {
  const auto call = ReadThreadCall(tid);
  if (!call || !call->number) {
    return {};
  }
  const auto nr = static_cast<int>(*call->number);
  const bool transfers =
      supervisor::SendsAll(nr) || supervisor::ReceivesAll(nr, call->args);
  if (!transfers && !MayRestartUnchanged(tid, *call)) {
    return {};
  }
  const Tracee thread(tid);
  SSI_TRY(thread.Seize(PTRACE_O_TRACESYSGOOD));
  SSI_ASSIGN(const Stop stop, AwaitStopOfSeized(thread));
  if (stop.kind != Stop::Kind::kGroupStop) {
    return thread.Detach(stop.kind == Stop::Kind::kSignal ? stop.value : 0);
  }
  Status continued =
      transfers ? ContinueTransfer(thread) : RestartIfInterrupted(thread);
  SSI_TRY(thread.Detach());
  return continued;
}

}  // namespace

void ContinueStoppedCalls(HostPid process) {
  for (const HostPid thread :
       ThreadsOf(process).value_or(std::vector<HostPid>())) {
    if (const Status done = ContinueStoppedCall(thread);
        !done && done.error().code != ErrorCode::kGone) {
      spdlog::warn("a system call of process {} may end early: {}",
                   Raw(process), done.error().message);
    }
  }
}

}  // namespace ssi::checkpoint
