#include "checkpoint/processes/parked_threads.h"

#include <sys/syscall.h>

#include <vector>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/processes/stopped_job.h"
#include "process/procfs/threads.h"
#include "process/tracing/abort_rseq.h"
#include "process/tracing/injector.h"

namespace ssi::checkpoint {

namespace {

struct ParkedThread {
  Tracee tracee;
  Registers registers;
  std::uint64_t mask = 0;
};

// Restart codes do not survive CRIU's sigreturn. RenewWaits mends the EINTR.
void ResolveRestartCode(Registers& registers) {
  const std::int64_t code = registers.InCall() ? registers.result() : 0;
  if (code == kRestartBlock) {
    registers.FinishCall(-EINTR);
  } else if (code == kRestartSys || code == kRestartNoIntr ||
             code == kRestartNoHand) {
    registers.RewindCall(registers.call_number());
  }
}

int SignalToDeliver(const Stop& stop) {
  return stop.kind == Stop::Kind::kSignal ? stop.value : 0;
}

Result<Stop> BorrowThread(const Tracee& thread) {
  const bool is_stopped = IsGroupStopped(thread.pid());
  SSI_TRY(thread.Seize(PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXIT));
  SSI_TRY(is_stopped ? Status() : thread.Interrupt());
  return thread.Wait();
}

Status ParkThread(const Tracee& thread, RemoteAddr instruction,
                  std::vector<ParkedThread>& parked) {
  SSI_ASSIGN(Registers registers, thread.GetRegisters());
  SSI_ASSIGN(const std::uint64_t mask, thread.GetSignalMask());
  (void)AbortRseq(thread, thread.GetRseq().value_or(RseqConfiguration{}),
                  registers);
  ResolveRestartCode(registers);
  parked.push_back({thread, registers, mask});
  SSI_TRY(thread.SetSignalMask(UINT64_MAX));
  return thread.SetRegisters(
      registers.ForCall(instruction, SYS_pause, registers.args()));
}

Status ParkProcess(HostPid process, std::vector<ParkedThread>& parked) {
  SSI_ASSIGN(const RemoteAddr instruction,
             FindSyscallInstruction(LivingThread(process)));
  SSI_ASSIGN(const auto threads, ThreadsOf(process));
  for (const HostPid tid : threads) {
    if (!IsHeldBySharedTracer(tid)) {
      continue;  // it has exited, or its calls need no tracer
    }
    const Tracee thread(tid);
    SSI_ASSIGN(const Stop stop, BorrowThread(thread));
    Status status =
        stop.kind == Stop::Kind::kGroupStop
            ? ParkThread(thread, instruction, parked)
            : Fail(ErrorCode::kRetry, "process {} was continued meanwhile",
                   Raw(process));
    SSI_TRY(thread.Detach(SignalToDeliver(stop)));
    SSI_TRY(status);
  }
  return {};
}

// If CRIU has died, its parasite has yet to close its fds and to return.
Status LeaveParasite(const ParkedThread& thread) {
  constexpr int kMaxStops = 200;
  for (int i = 0; i < kMaxStops; ++i) {
    SSI_ASSIGN(const Registers now, thread.tracee.GetRegisters());
    if (now.sp() == thread.registers.sp()) {
      break;
    }
    SSI_TRY(thread.tracee.StepToSyscall());
    SSI_ASSIGN(const auto stop, thread.tracee.WaitFor(std::chrono::seconds(1)));
    if (!stop) {
      SSI_TRY(thread.tracee.Interrupt());
      SSI_TRY(thread.tracee.Wait());
    }
    if (!stop ||
        (stop->kind == Stop::Kind::kSignal && stop->value != SIGSTOP)) {
      break;
    }
  }
  return {};
}

Status Unpark(const ParkedThread& thread) {
  SSI_ASSIGN(const Stop stop, BorrowThread(thread.tracee));
  SSI_TRY(LeaveParasite(thread));
  SSI_TRY(thread.tracee.SetRegisters(thread.registers));
  SSI_TRY(thread.tracee.SetSignalMask(thread.mask));
  return thread.tracee.Detach(SignalToDeliver(stop));
}

void UnparkInImage(const ParkedThread& thread, criu::CoreEntry& core) {
  const user_regs_struct& real = thread.registers.raw();
  criu::GeneralRegisters& saved = *core.mutable_cpu()->mutable_registers();
  saved.set_r11(real.r11);
  saved.set_rax(real.rax);
  saved.set_rcx(real.rcx);
  saved.set_orig_rax(real.orig_rax);
  saved.set_rip(real.rip);
  saved.set_flags(real.eflags);
  if (core.has_task()) {
    core.mutable_task()->set_blocked_signals(thread.mask);
  }
  if (core.thread().has_blocked_signals()) {
    core.mutable_thread()->set_blocked_signals(thread.mask);
  }
}

}  // namespace

Status DumpParked(SharedTracer& tracer, std::span<const HostPid> processes,
                  const std::string& images,
                  const std::function<Status()>& dump) {
  const auto for_all = [processes](const auto& step) -> Status {
    for (const HostPid process : processes) {
      SSI_TRY(step(process));
    }
    return {};
  };
  std::vector<ParkedThread> parked;
  Status dumped = [&]() -> Status {
    SSI_TRY(
        for_all([&parked](HostPid pid) { return ParkProcess(pid, parked); }));
    SSI_TRY(for_all(EnforceGroupStop));
    return tracer.WithoutTracing(processes, [&]() -> Status {
      SSI_TRY(for_all(EnforceGroupStop));
      return dump();
    });
  }();
  // Also after a failure, so that the job's waits can be renewed.
  Status stopped = for_all(EnforceGroupStop);
  for (const ParkedThread& thread : parked) {
    (void)Unpark(thread);  // fails only if it has been killed
  }
  SSI_TRY(stopped);
  SSI_TRY(for_all(AwaitGroupStop));
  SSI_TRY(dumped);
  for (const ParkedThread& thread : parked) {
    SSI_TRY(EditImage<criu::CoreEntry>(
        fmt::format("{}/core-{}.img", images, Raw(thread.tracee.pid())),
        std::bind_front(UnparkInImage, thread)));
  }
  return {};
}

}  // namespace ssi::checkpoint
