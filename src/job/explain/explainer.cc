#include "job/explain/explainer.h"

#include <linux/audit.h>
#include <sys/syscall.h>

#include <optional>

#include <spdlog/spdlog.h>

#include "job/explain/explain_report.h"
#include "job/explain/file_call_prediction.h"
#include "process/memory/memory.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "supervisor/waits/interrupted_calls.h"

namespace ssi {

void Explainer::Begin(HostPid main) {
  ResumeThread(Tracee(main));
}

void Explainer::OnStop(HostPid thread, const Stop& stop) {
  Tracee tracee(thread);
  pid_t pid = Raw(thread);
  if (stop.kind != Stop::Kind::kGroupStop && stopped_.erase(pid) > 0) {
    on_state_(pid, 0);
  }
  switch (stop.kind) {
    case Stop::Kind::kExited:
    case Stop::Kind::kKilled:
      transfers_.erase(pid);
      again_.erase(pid);
      files_.Forget(thread);
      return;
    case Stop::Kind::kSeccomp:
      OnCall(tracee);
      return;
    case Stop::Kind::kSyscall:
      OnResult(tracee);
      return;
    case Stop::Kind::kSignal:
      OnSignal(tracee, stop.value);
      return;
    case Stop::Kind::kGroupStop:
      stopped_.insert(pid);
      (void)tracee.Listen();
      on_state_(pid, stop.value);
      return;
    default:
      ResumeThread(tracee);
      return;
  }
}

void Explainer::ResumeThread(const Tracee& tracee, int signal) {
  auto status = tracee.Continue(signal);
  if (!status && status.error().code != ErrorCode::kGone) {
    spdlog::error("--explain: {}", status.error().message);
  }
}

// Requests a syscall-exit-stop if the result is a byte count.
void Explainer::OnCall(const Tracee& tracee) {
  pid_t thread = Raw(tracee.pid());
  auto info = tracee.GetCallInfo();
  if (!info) {
    ResumeThread(tracee);  // killed
    return;
  }
  // The table does not cover syscall numbers of other architectures.
  bool ours = info->arch == AUDIT_ARCH_X86_64;
  int nr = ours ? static_cast<int>(info->seccomp.nr) : -1;
  if (again_.erase(thread) == 0) {
    supervisor::CallArgs args{};
    std::copy_n(info->seccomp.args, args.size(), args.begin());
    HomePid process = supervisor::DependsOnCaller(nr)
                          ? HomePid{Raw(ProcessOf(tracee.pid()))}
                          : HomePid{thread};
    std::optional<std::uint64_t> flags;
    if (nr == SYS_clone3) {  // the first word of clone_args
      auto word = ReadObject<std::uint64_t>(tracee.pid(), RemoteAddr{args[0]});
      flags = word ? std::optional(*word) : std::nullopt;
    }
    const auto data = files_.Predict(tracee.pid(), nr, args);
    auto& row = tally_.Add(nr, args, process, flags, data);
    transfers_.erase(thread);
    if (supervisor::TransfersData(nr)) {
      transfers_[thread] = &row;
    }
  }
  if (transfers_.contains(thread)) {
    (void)tracee.StepToSyscall();
  } else {
    ResumeThread(tracee);
  }
}

void Explainer::OnResult(const Tracee& tracee) {
  auto transfer = transfers_.find(Raw(tracee.pid()));
  if (auto info = tracee.GetCallInfo(); info && transfer != transfers_.end() &&
                                        info->op == PTRACE_SYSCALL_INFO_EXIT &&
                                        !IsRestart(info->exit.rval)) {
    if (info->exit.is_error == 0) {
      supervisor::CallTally::AddTransferred(
          *transfer->second, static_cast<std::uint64_t>(info->exit.rval));
    }
    transfers_.erase(transfer);
  }
  ResumeThread(tracee);
}

// An ignored signal interrupts a syscall only because the thread is traced, so
// the restart is not counted. Syscalls that fail with EINTR instead (signal(7))
// are restarted explicitly.
void Explainer::OnSignal(const Tracee& tracee, int signal) {
  pid_t thread = Raw(tracee.pid());
  auto registers = tracee.GetRegisters();
  again_.erase(thread);
  if (registers && registers->InCall()) {
    bool ignored = Ignores(tracee.pid(), signal);
    if (ignored && (WasInterruptedByStop(tracee.pid(), *registers) ||
                    IsRestart(registers->result()))) {
      again_.insert(thread);
      (void)RestartIfInterrupted(tracee);
    }
  }
  ResumeThread(tracee, signal);
}

void Explainer::Describe(wire::Explanation& explanation) const {
  DescribeTally(tally_, assumed_, explanation);
  files_.slow_files().Describe(*explanation.mutable_slow_files());
}

}  // namespace ssi
