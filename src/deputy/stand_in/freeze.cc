#include "deputy/stand_in/freeze.h"

#include <sys/wait.h>

#include <algorithm>
#include <string>
#include <utility>

#include "deputy/stand_in/io_rings.h"
#include "migration/limits.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"
#include "process/signals/signal_queues.h"
#include "process/time/cpu_time.h"
#include "process/tracing/tracee.h"
#include "supervisor/call_table.h"
#include "supervisor/waits/interrupted_calls.h"
#include "supervisor/waits/last_sleep.h"
#include "supervisor/waits/restarted_call.h"
#include "supervisor/waits/timeouts.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

namespace {

// Interval at which PTRACE_INTERRUPT is repeated.
constexpr std::chrono::nanoseconds kSlice = std::chrono::milliseconds(20);

// Bounds the pursuit of threads that start a successor and exit.
constexpr int kMaxFreezeRounds = 10'000;

constexpr std::string_view kRunnable = "is running";

// For the message about a thread that does not stop.
std::string DescribeActivity(HostPid thread) {
  auto call = ReadThreadCall(thread);
  if (!call) {
    return "is in an unknown call";
  }
  if (!call->number) {
    return std::string(call->running ? kRunnable
                                     : "is blocked outside a system call");
  }
  const auto* row = supervisor::FindCall(static_cast<int>(*call->number));
  return row != nullptr ? fmt::format("is in call {}", row->name)
                        : fmt::format("is in call {}", *call->number);
}

// State of one Freeze() call.
class Freezer {
 public:
  Freezer(HostPid pid, TracedAtHome& found, std::chrono::nanoseconds limit)
      : pid_(pid), found_(found), limit_(limit) {}

  Result<Frozen> Run() {
    Status status = StopAll();
    if (!status) {
      LetGo();
      return std::unexpected(status.error());
    }
    Frozen frozen;
    frozen.leader_exited = leader_exited_;
    for (const auto& one : threads_) {
      frozen.threads.push_back({one.tracee.pid(), one.wait, one.restart_wchan});
    }
    found_ = {};
    return frozen;
  }

 private:
  struct FreezingThread {
    Tracee tracee;
    // Sampled before the interrupt:
    PendingCall timed;  // with its full timeout; valid if `sched` is set
    std::optional<waits::SchedSample> sched;
    std::string restart_wchan;
    std::optional<std::uint64_t> used;
    bool frozen = false;
    std::optional<WaitDeadline> wait;  // computed when it froze
    int delivered = 0;                 // rounds of signals
  };

  // Interrupts all threads before waiting for any: one at a time would take a
  // hundred times as long if they are CPU-bound. Repeats, since a thread may
  // have created others before it stopped or exited.
  Status StopAll() {
    for (int round = 0; round < kMaxFreezeRounds; ++round) {
      SSI_ASSIGN(const auto listed, ThreadsOf(pid_));
      SSI_TRY(InterruptNewThreads(listed));
      for (std::size_t i = 0; i < threads_.size();) {
        SSI_ASSIGN(bool ended, Await(threads_[i]));
        if (ended) {
          threads_.erase(threads_.begin() + static_cast<std::ptrdiff_t>(i));
        } else {
          ++i;
        }
      }
      if (HasOnlyThreads(pid_, listed)) {
        return threads_.empty() ? Gone() : Status();
      }
    }
    return Fail(ErrorCode::kRetry,
                "process {} starts threads faster than they can be stopped",
                Raw(pid_));
  }

  Status Gone() const {
    return Fail(ErrorCode::kGone, "process {} ended", Raw(pid_));
  }

  Status InterruptNewThreads(std::vector<HostPid> there) {
    std::erase_if(there, [this](HostPid thread) {
      return Known(thread) || (thread != pid_ && IsIoRingThread(thread));
    });
    std::vector<FreezingThread> ones;
    for (HostPid thread : there) {
      ones.push_back(SampleThread(thread));
    }
    for (auto& one : ones) {
      auto begun = Begin(one.tracee);
      if (!begun && HasExited(one.tracee.pid())) {
        leader_exited_ |= one.tracee.pid() == pid_;
        continue;
      }
      SSI_TRY(begun);
      one.used = TimeOnCpu(one.tracee.pid());
      threads_.push_back(std::move(one));
    }
    return {};
  }

  [[nodiscard]] FreezingThread SampleThread(HostPid thread) const {
    FreezingThread one{.tracee = Tracee(thread),
                       .timed = {},
                       .sched = {},
                       .restart_wchan = {},
                       .used = {},
                       .wait = {}};
    if (auto call = ReadThreadCall(thread); call && call->number) {
      if (const auto limit = waits::UnpreservedTimeout(
              pid_, thread, static_cast<int>(*call->number), call->args)) {
        one.timed = {*call->number, call->args, *limit};
        one.sched = waits::ReadSched(thread);
      }
      one.restart_wchan = waits::ReadRestartWchan(thread, *call);
    }
    return one;
  }

  [[nodiscard]] bool Known(HostPid thread) const {
    return (thread == pid_ && leader_exited_) ||
           std::any_of(threads_.begin(), threads_.end(),
                       [&](const FreezingThread& one) {
                         return one.tracee.pid() == thread;
                       });
  }

  Status Begin(const Tracee& tracee) const {
    if (found_.stopped == tracee.pid()) {
      // The interrupt stays pending, and takes effect right after this stop.
      SSI_TRY(tracee.Interrupt());
      return tracee.Continue();
    }
    if (!found_.running.contains(tracee.pid())) {
      SSI_TRY(tracee.Seize(kHomeOptions));
    }
    return tracee.Interrupt();
  }

  // Waits until the thread is frozen. Returns true if it exited instead.
  //
  // Time is counted in slices, so that a long pause of a virtual machine uses
  // up only one of them.
  Result<bool> Await(FreezingThread& one) {
    while (!one.frozen) {
      SSI_ASSIGN(auto stop, one.tracee.WaitFor(kSlice));
      if (!stop) {
        if (one.tracee.pid() == pid_ && HasExited(pid_)) {
          leader_exited_ = true;
          return true;
        }
        SSI_TRY(OnNoStop(one));
      } else if (stop->Dead() && one.tracee.pid() != pid_) {
        ::waitpid(Raw(one.tracee.pid()), nullptr, __WALL);
        return true;
      } else {
        SSI_TRY(OnStop(one, *stop));
      }
    }
    return false;
  }

  Status OnStop(FreezingThread& one, const Stop& stop) {
    auto transfer = found_.transfers.find(one.tracee.pid());
    if (transfer != found_.transfers.end() && !stop.Dead() &&
        transfer->second.Settle(one.tracee, stop)) {
      found_.transfers.erase(transfer);
    }
    switch (stop.kind) {
      case Stop::Kind::kExited:
      case Stop::Kind::kKilled:
        return Gone();
      case Stop::Kind::kInterrupted: {
        // Deliver pending signals here, before the next instruction. After a
        // migration they would arrive some instructions later.
        constexpr int kMaxDelivered = 64;
        auto queues = ReadSignalQueues(one.tracee.pid());
        one.frozen = !queues || !queues->AnyDeliverable() ||
                     one.delivered++ >= kMaxDelivered;
        if (!one.frozen) {
          return one.tracee.Continue();
        }
        one.wait = WaitOf(one);
        return {};
      }
      case Stop::Kind::kGroupStop:
        one.frozen = true;  // stopped, which suffices for LetGo()
        stopped_ = true;
        return Fail(ErrorCode::kDenied, "process {} is stopped (signal {})",
                    Raw(pid_), stop.value);
      default:
        // Every trap clears a pending interrupt (kernel/signal.c, ptrace_stop).
        // Repeated now, it takes effect at the first instruction of a signal
        // handler.
        SSI_TRY(one.tracee.Interrupt());
        return one.tracee.Continue(stop.kind == Stop::Kind::kSignal ? stop.value
                                                                    : 0);
    }
  }

  // A thread that has had no CPU time is not interrupted again: the interrupt
  // would overtake a signal that it must take first.
  Status OnNoStop(FreezingThread& one) {
    HostPid thread = one.tracee.pid();
    auto before = std::exchange(one.used, TimeOnCpu(thread));
    std::string does = DescribeActivity(thread);
    bool starved = does == kRunnable && one.used && one.used == before;
    auto& left = starved ? starved_limit_ : limit_;
    left -= std::min(left, kSlice);
    if (left == std::chrono::nanoseconds(0)) {
      std::string who = thread == pid_ ? fmt::format("process {}", Raw(pid_))
                                       : fmt::format("thread {} of process {}",
                                                     Raw(thread), Raw(pid_));
      return Fail(ErrorCode::kRetry, "{} does not stop: it {}", who,
                  starved ? "is waiting for a CPU" : std::string_view(does));
    }
    // The signal whose delivery was to stop it may have been withdrawn.
    return starved ? Status() : one.tracee.Interrupt();
  }

  // A running thread cannot be detached; that happens at its next stop.
  void LetGo() {
    TracedAtHome left;
    for (const auto& one : threads_) {
      if (!one.frozen) {
        left.TakeRunning(found_, one.tracee.pid());
      } else if (!LetGo(one, left)) {
        left.running.insert(one.tracee.pid());
      }
    }
    found_ = std::move(left);
  }

  // Releases a stopped thread. Returns false if it remains traced. Syscalls are
  // not restarted after a group-stop, which interrupts them natively too.
  bool LetGo(const FreezingThread& one, TracedAtHome& left) const {
    if (!stopped_) {
      (void)RestartIfInterrupted(one.tracee);
      auto registers = one.tracee.GetRegisters();
      if (registers && left.Hold(one.tracee, one.wait, *registers)) {
        return false;
      }
    }
    return one.tracee.Detach().has_value();
  }

  [[nodiscard]] std::optional<WaitDeadline> WaitOf(
      const FreezingThread& one) const {
    HostPid thread = one.tracee.pid();
    if (auto held = found_.waits.find(thread); held != found_.waits.end()) {
      return held->second.left();
    }
    const auto slept =
        one.sched ? waits::SleptUntilStop(thread, *one.sched) : std::nullopt;
    if (!slept) {
      return std::nullopt;
    }
    PendingCall call = one.timed;
    call.left = std::max(Nanos(0), call.left - *slept);
    return WaitDeadline{call, SystemClock().Monotonic() + call.left};
  }

  HostPid pid_;
  TracedAtHome& found_;
  std::chrono::nanoseconds limit_;
  std::chrono::nanoseconds starved_limit_ = migration::kStarvedLimit;
  std::vector<FreezingThread> threads_;
  bool leader_exited_ = false;
  bool stopped_ = false;
};

}  // namespace

Result<Frozen> Freeze(HostPid pid, TracedAtHome& found,
                      std::chrono::nanoseconds limit) {
  return Freezer(pid, found, limit).Run();
}

}  // namespace ssi
