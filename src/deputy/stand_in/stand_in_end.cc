// StandIn: resuming as an ordinary process, or exiting as the remote did.
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstring>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "deputy/stand_in/stand_in.h"
#include "process/procfs/peak_rss.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/signal_requeue.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

namespace {

// Logs and ignores any error other than the death of the process.
Status IgnoreUnlessGone(const Status& status) {
  if (status || status.error().code == ErrorCode::kGone) {
    return status;
  }
  spdlog::info("a process resumes natively, but was not fully restored: {}",
               status.error().message);
  return {};
}

}  // namespace

Status StandIn::Resume() {
  if (!planted_) {
    for (const auto& thread : threads_) {
      SSI_TRY(RestartIfInterrupted(thread->tracee));
      SSI_ASSIGN(thread->image.registers, thread->tracee.GetRegisters());
    }
    return {};
  }
  SSI_TRY(StopAll());
  for (const auto& thread : threads_) {
    const auto& pending = thread->image.pending;
    if (pending && pending->left.count() >= 0) {
      SSI_ASSIGN(
          auto injector,
          Injector::Begin(thread->tracee, RemoteAddr{syscall_instruction_}));
      auto made = thread->MakeRestartBlock(injector);
      if (!made) {
        SSI_TRY(IgnoreUnlessGone(made));
        thread->RestartFromScratch();
      }
      stop_pending_ |= injector.stop_pending();
    }
  }
  SSI_TRY(LeaveAgent());
  for (const auto& thread : threads_) {
    SSI_TRY(thread->tracee.SetOptions(kHomeOptions));
    SSI_TRY(RestoreThread(thread->tracee, thread->image));
  }
  return {};
}

Status StandIn::LeaveAgent() {
  SSI_ASSIGN(auto injector,
             Injector::Begin(first().tracee, RemoteAddr{syscall_instruction_}));
  for (const auto& site : sites_) {
    Status unmapped = fault::Try("home.leaving_agent");
    SSI_TRY(IgnoreUnlessGone(unmapped ? UnmapSite(injector, *site) : unmapped));
  }
  SSI_TRY(IgnoreUnlessGone(RaisePeakRss(injector, living(), peak_rss_)));
  // Do this last: it may revoke our access to the process's memory.
  if (dumpable_ == 0 || dumpable_ == 1) {
    auto set = injector.MustCall(
        "PR_SET_DUMPABLE", SYS_prctl,
        {PR_SET_DUMPABLE, static_cast<std::uint64_t>(dumpable_)});
    SSI_TRY(IgnoreUnlessGone(set ? Status()
                                 : Status(std::unexpected(set.error()))));
  }
  stop_pending_ |= injector.stop_pending();
  planted_ = false;
  for (const auto& thread : threads_) {
    thread->window = nullptr;
  }
  sites_.clear();
  return {};
}

Nanos StandIn::ClocksBehind(const Clock& clock) const {
  return std::max({clock_floor_.monotonic - clock.Monotonic(),
                   clock_floor_.boot - clock.Boot(),
                   coarse_floor_ - MonotonicCoarse()});
}

bool StandIn::HasTerminatingSignal() const {
  return std::ranges::any_of(threads_, [](const auto& thread) {
    auto queues = ReadSignalQueues(thread->tid());
    return queues && queues->AnyTerminating(thread->image.signal_mask);
  });
}

Status StandIn::Exit(int code) {
  const Tracee& tracee = first().tracee;
  SSI_TRY(StopAgent(tracee, stop_pending_));
  // The injector blocks all signals, so none is delivered before the exit.
  SSI_ASSIGN(auto injector,
             Injector::Begin(tracee, RemoteAddr{syscall_instruction_}));
  SSI_TRY(IgnoreUnlessGone(RaisePeakRss(injector, living(), peak_rss_)));
  SSI_TRY(tracee.SetRegisters(
      injector.saved().ForCall(RemoteAddr{syscall_instruction_}, SYS_exit_group,
                               {static_cast<std::uint64_t>(code)})));
  return tracee.Continue();
}

void StandIn::ExitNewThread(HostPid tid) const {
  Tracee tracee(tid);
  if (auto registers = tracee.GetRegisters()) {
    (void)tracee.SetRegisters(
        registers->ForCall(RemoteAddr{syscall_instruction_}, SYS_exit, {0}));
    (void)tracee.Continue();
  }
}

Status StandIn::DieBySignal(int signal) {
  if (signal == SIGKILL) {
    ::kill(Raw(pid_), SIGKILL);
    return {};
  }
  // A core dump would show only the agent. A limit of 1 also disables dumps to
  // a pipe (core(5)).
  rlimit no_core{1, 1};
  ::prlimit(Raw(pid_), RLIMIT_CORE, &no_core, nullptr);
  const Tracee& tracee = first().tracee;
  SSI_TRY(StopAgent(tracee, stop_pending_));
  SSI_ASSIGN(auto injector,
             Injector::Begin(tracee, RemoteAddr{syscall_instruction_}));
  SSI_TRY(IgnoreUnlessGone(RaisePeakRss(injector, living(), peak_rss_)));
  KernelSigaction by_default;
  AgentWindow& window = *first().window;
  std::memcpy(window.data().data(), &by_default, sizeof by_default);
  SSI_TRY(injector.Call(SYS_rt_sigaction, {static_cast<std::uint64_t>(signal),
                                           Raw(window.remote_data()), 0, 8}));
  SSI_TRY(tracee.SetSignalMask(~SignalBit(signal)));
  // The thread is in the delivery stop of our SIGTRAP, where another signal can
  // be substituted.
  return tracee.Continue(signal);
}

bool StandIn::Hold(const StandInThread& thread, TracedAtHome& left) {
  return left.Hold(thread.tracee, thread.wait, thread.image.registers);
}

bool StandIn::LeaveTraced(HostPid but, TracedAtHome& left) {
  if (std::exchange(stop_pending_, false)) {
    StopAgain(living());
  }
  for (const auto& thread : threads_) {
    if (!Hold(*thread, left) && thread->tid() != but) {
      left.running.insert(thread->tid());
      (void)thread->tracee.Continue();
    }
  }
  return left.Holds(but);
}

Status StandIn::Detach(TracedAtHome& left) {
  int stop = TakeStop().value_or(0);
  Status status;
  for (const auto& thread : threads_) {
    bool held = Hold(*thread, left);
    if (held && stop != 0) {
      ::kill(Raw(pid_), std::exchange(stop, 0));
    }
    auto detached =
        held ? Status() : thread->tracee.Detach(std::exchange(stop, 0));
    if (!detached && detached.error().code == ErrorCode::kGone) {
      left.running.insert(thread->tid());
    }
    if (status && !detached) {
      status = detached;
    }
  }
  return status;
}

}  // namespace ssi
