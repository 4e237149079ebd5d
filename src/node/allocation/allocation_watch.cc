#include "node/allocation/allocation_watch.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/text_format.h"

namespace ssi {

namespace {

constexpr Nanos kAllocationTick = std::chrono::milliseconds(250);
constexpr unsigned kTicksPerEviction = 4;
constexpr unsigned kTicksPerMeasurement = 8;
// In messages, 0 seconds means "unknown" or "unlimited".
constexpr Nanos kNoTimeLeft = std::chrono::milliseconds(1);

double NonzeroSeconds(std::optional<Nanos> time) {
  return time ? InSeconds(std::max(*time, kNoTimeLeft)) : 0;
}

}  // namespace

AllocationWatch::AllocationWatch(Loop& loop, const Clock& clock,
                                 const DaemonOptions& options, Peers& peers,
                                 NodeWork& work, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      options_(options),
      peers_(peers),
      work_(work),
      hooks_(std::move(hooks)),
      time_(clock.Boot(), options.allocation.end, options.allocation.is_slurm),
      lifetime_(options.allocation.idle),
      query_(loop),
      announcer_(peers),
      timer_(loop) {}

Status AllocationWatch::Start() {
  if (!options_.allocation.exists()) {
    return {};
  }
  (void)BlockSignals({SIGTSTP, SIGCONT});
  SSI_ASSIGN(signals_, SignalSource::Make(
                           loop_, {SIGTSTP, SIGCONT},
                           std::bind_front(&AllocationWatch::OnSignal, this)));
  if (options_.allocation.is_worker()) {
    home_.emplace(loop_, peers_, options_.allocation.pool + "/home");
  }
  Tick();
  return {};
}

void AllocationWatch::Tick() {
  timer_.Start(kAllocationTick, [this] { Tick(); });
  time_.Advance(clock_.Boot());
  if (time_.IsFreezeOverdue()) {
    Continue();
  }
  announcer_.Retry();
  if (time_.is_suspended() || hooks_.is_leaving()) {
    return;
  }
  if (++ticks_ % kTicksPerMeasurement == 0 && time_.UntilEnd()) {
    time_.SetMemory(work_.MeasureMemory());
    time_.SetNotice(work_.LongestNotice());
    time_.SetSaveTime(work_.TimeToSaveTasks());
  }
  work_.SetAllocationLength(time_.length());
  QueryIfDue();
  if (time_.phase() != AllocationClock::Phase::kLeaving &&
      time_.UpdatePhase() == AllocationClock::Phase::kLeaving) {
    OnLeaveTime();
  } else if (home_) {
    TickWorker();
  }
  if (ticks_ % kTicksPerEviction == 0) {
    RepeatEviction();
  }
}

// ---- the time limit ---------------------------------------------------------

void AllocationWatch::QueryIfDue() {
  if (time_.BeginQuery()) {
    query_.Start(options_.allocation.job,
                 std::bind_front(&AllocationWatch::OnStatus, this));
  }
}

void AllocationWatch::OnStatus(const Result<SlurmJobStatus>& status) {
  time_.Advance(clock_.Boot());
  if (!status || status->state != SlurmJobStatus::State::kRunning) {
    time_.OnQueryFailed();
    const std::string why =
        status ? "squeue does not list it as running" : status.error().message;
    if (repeats_.IsNew(why)) {
      spdlog::warn(
          "cannot learn when job {} ends: {}; {}", options_.allocation.job, why,
          time_.UntilEnd() ? "assuming in " + FormatDuration(*time_.UntilEnd())
                           : "give --time-limit to leave before SIGTERM");
    }
    return;
  }
  time_.OnAnswer(status->end.transform(
      [this](Nanos end) { return end - clock_.Real() + clock_.Boot(); }));
  if (const auto left = time_.UntilEnd()) {
    spdlog::info("job {} ends in {}", options_.allocation.job,
                 FormatDuration(*left));
  }
}

void AllocationWatch::OnLeaveTime() {
  spdlog::info("the allocation reaches its time limit in {}: evacuating",
               FormatDuration(*time_.UntilEnd()));
  work_.Checkpoint(std::bind_front(&AllocationWatch::EndsWithThisNode, this));
  if (home_) {
    cause_ = Cause::kTimeLimit;
    hooks_.leave();
  }
}

double AllocationWatch::TimeLeft() const {
  return NonzeroSeconds(time_.UntilLeave());
}

bool AllocationWatch::EndsWithThisNode(const std::string& home) const {
  const wire::NodeInfo* info = peers_.FindInfo(home);
  return home == options_.name ||
         std::ranges::contains(options_.ends_with, home) ||
         (info != nullptr && !info->batch_job().empty() &&
          info->batch_job() == options_.allocation.job);
}

std::string AllocationWatch::WhyRefused(const std::string& home,
                                        std::uint64_t memory,
                                        double seconds) const {
  if (EndsWithThisNode(home)) {
    return "";
  }
  if (time_.is_suspended()) {
    return "its allocation is being suspended";
  }
  if (lifetime_.verdict() == WorkerLifetime::Verdict::kDrain) {
    return "it has lost the home of its pool";
  }
  return time_.WhyTooLate(seconds > 0 ? InNanos(std::min(seconds, 1e6))
                                      : TimeToSend(memory));
}

// ---- leaving ----------------------------------------------------------------

void AllocationWatch::OnNotice() {
  if (std::exchange(cause_, Cause::kNotice) != Cause::kNotice) {
    spdlog::info("SIGTERM: the allocation is preempted, cancelled or over");
  }
  if (!hooks_.is_leaving()) {
    hooks_.leave();
  }
}

// A notice does not say when SIGKILL follows.
wire::GuestsLeave AllocationWatch::FinalLeave(Cause cause) const {
  wire::GuestsLeave leave;
  leave.set_node_ends(true);
  if (cause == Cause::kTimeLimit) {
    leave.set_reason("its node's allocation reaches its time limit");
    leave.set_deadline(NonzeroSeconds(time_.UntilEnd()));
  } else {
    leave.set_reason("the batch system is ending its node's allocation");
  }
  return leave;
}

void AllocationWatch::Evacuate(const std::string& reason) {
  wire::GuestsLeave leave = FinalLeave(cause_);
  if (cause_ == Cause::kNone) {
    leave.set_reason(reason);
  }
  work_.EvictTasks(leave);
  const HomeFilter ends_too =
      std::bind_front(&AllocationWatch::EndsWithThisNode, this);
  work_.EvictGuests(leave, std::not_fn(ends_too));
  // These go home, since the other nodes of the allocation end as well.
  work_.EvictGuests(LeaveBecause(leave.reason()), ends_too);
}

// Evicts from a node that remains in the cluster.
void AllocationWatch::RepeatEviction() {
  const bool is_late = time_.phase() == AllocationClock::Phase::kLeaving;
  if (!is_late && lifetime_.verdict() != WorkerLifetime::Verdict::kDrain) {
    return;
  }
  const wire::GuestsLeave leave =
      is_late ? FinalLeave(Cause::kTimeLimit)
              : LeaveBecause("its worker has lost the home of its pool");
  const HomeFilter outlasts = [this](const std::string& home) {
    return !EndsWithThisNode(home);
  };
  work_.EvictGuests(leave, outlasts);
  work_.EvictTasks(leave, outlasts);
}

void AllocationWatch::TickWorker() {
  using enum WorkerLifetime::Verdict;
  const auto before = lifetime_.verdict();
  const auto verdict =
      lifetime_.Update(time_.uptime(), home_->IsHomeUp(), work_.WasBusy());
  if (verdict == kExitIdle) {
    spdlog::info("this worker is idle, and gives its allocation back");
    hooks_.leave();
  } else if (verdict == kExitWithoutHome) {
    spdlog::error(
        "giving up, since home cannot be reached ({}); check that ssid runs "
        "there, and that compute nodes may connect to its port",
        home_->Trouble());
    hooks_.leave();
  } else {
    if (verdict == kDrain && before != kDrain) {
      spdlog::warn("no home for {}: saving or finishing the tasks",
                   FormatDuration(WorkerLifetime::kHomeLimit));
    }
    home_->Tick(time_.uptime());
  }
}

// ---- suspension -------------------------------------------------------------

void AllocationWatch::OnSignal(const signalfd_siginfo& info) {
  time_.Advance(clock_.Boot());
  if (info.ssi_signo == SIGCONT) {
    Continue();
  } else if (info.ssi_code == SI_KERNEL) {
    (void)::raise(SIGSTOP);  // Ctrl-Z in an interactive job
  } else {
    spdlog::info("the allocation is being suspended");
    time_.OnSuspend();
    query_.Cancel();
    Announce(true);
  }
}

void AllocationWatch::Continue() {
  if (time_.OnContinue()) {
    spdlog::info("the allocation runs again");
    Announce(false);
    QueryIfDue();
  }
}

void AllocationWatch::Announce(bool suspended) {
  wire::GuestMessage message;
  wire::Suspension& suspension = *message.mutable_suspension();
  suspension.set_node(options_.name);
  suspension.set_suspended(suspended);
  work_.TellHosts(message);
  announcer_.Announce(suspension);
  hooks_.on_suspension(suspension);
}

}  // namespace ssi
