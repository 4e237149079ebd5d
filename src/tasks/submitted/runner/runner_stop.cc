// How a Runner follows its job in Slurm, and stops the script in time.
#include <algorithm>
#include <csignal>
#include <thread>

#include "base/strings.h"
#include "tasks/submitted/job_changes.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/runner/runner.h"
#include "tasks/submitted/runner/time_limits.h"
#include "tasks/submitted/sbatch_call.h"

namespace ssi::queue {

using namespace std::chrono_literals;

Nanos Runner::UntilAllocationEnds() const {
  return job_.end ? *job_.end - clock_.Real() : Nanos::max();
}

bool Runner::NeedsAnotherAllocation() const {
  return TimeLeft() - kShortestRest >
         std::max<Nanos>(UntilAllocationEnds(), 0s);
}

bool Runner::MustMove() const {
  if (!run_ || kind_ == RunKind::kPlain || !NeedsAnotherAllocation()) {
    return false;
  }
  // A review, another after the save, and the requeue each wait for Slurm.
  const Nanos left = UntilAllocationEnds() - 3 * slurm_.latency();
  const Nanos length = std::chrono::seconds(job_.time_limit);
  return run_->IsTimeToSave(left, length) ||
         left <= TimeToMissNode(length, std::chrono::seconds(
                                            own_.job().slurm().node_timeout()));
}

// One review still fits in.
bool Runner::IsOverdue() const {
  return UntilAllocationEnds() <= 4s + slurm_.latency();
}

bool Runner::IsReviewDue() {
  const Nanos age = clock_.Monotonic() - reviewed_at_;
  if (state_ == State::kSaving) {
    const bool is_secured =
        job_.restarts > own_.restarts() || secured_by_ == Next::kResubmit;
    return !is_secured && age > 2s && (signalled_at_ || IsOverdue());
  }
  const bool lacks_answer =
      kind_ != RunKind::kPlain && job_.partition.empty() && age > 30s;
  const bool nears_end = signalled_at_ ||
                         job_.preemption != slurm::JobView::Preemption::kNone ||
                         (MustMove() && (not_saved_.empty() || age > 5s));
  return state_ != State::kTerminating &&
         (has_listener_ended_ || (nears_end && age > 2s) || lacks_answer ||
          own_.IsSuperseded());
}

std::optional<slurm::JobView> Runner::Refresh() {
  auto shown = slurm_.Show();
  job_ = shown.value_or(job_);
  reviewed_at_ = clock_.Monotonic();
  // A job that waits may show its partition's limit instead of a time.
  const bool is_this_run = shown && shown->restarts == own_.restarts() &&
                           shown->state != slurm::JobView::State::kWaiting;
  if (is_this_run) {
    TimeLimits& limits = *own_.state().mutable_limits();
    FollowTimeLimit(
        own_.job(),
        {own_.slurm_job(), job_, static_cast<unsigned>(used_before_ / 1s)},
        limits);
    total_ = std::chrono::seconds(limits.total());
  }
  if (job_.preemption != slurm::JobView::Preemption::kNone) {
    own_.state().set_has_had_grace(true);
  }
  is_undisturbed_ = is_this_run &&
                    job_.state == slurm::JobView::State::kRunning &&
                    job_.preemption == slurm::JobView::Preemption::kNone;
  return shown;
}

// Only a job that waits can be moved to another.
void Runner::FollowPartition() {
  const std::string& first = own_.job().slurm().partitions();
  if (first.empty() || job_.partition.empty() ||
      std::ranges::contains(SplitAt(first, ','), job_.partition)) {
    return;
  }
  const slurm::SiteRules site = slurm_.Rules();
  const slurm::Placement placement{job_.partition, job_.qos, job_.account};
  for (const unsigned limit : site.TimeLimits(placement)) {
    const unsigned length = ShorterLimit(limit, own_.job().allocation());
    longest_allocation_ = length == 0 ? total_ : std::chrono::seconds(length);
  }
  may_be_preempted_ = may_be_preempted_ || site.MayPreempt(placement);
}

void Runner::FollowUpdates() {
  reloaded_at_ = clock_.Monotonic();
  if (!own_.ReloadJob() || kind_ == RunKind::kPlain) {
    return;
  }
  TimeLimits& limits = *own_.state().mutable_limits();
  limits.set_total(static_cast<std::uint32_t>(total_ / 1s));
  FollowUpdate(own_.job(), limits);
  total_ = std::chrono::seconds(limits.total());
  if (HasUpdatedTime(own_.job())) {
    longest_allocation_ = std::chrono::seconds(own_.job().slurm().allocation());
  }
  (void)own_.Commit();
}

EndPlan Runner::Plan(bool has_stopped) {
  FollowUpdates();
  const SlurmSubmission& submission = own_.job().slurm();
  auto shown = Refresh();
  // Only Slurm knows whether such a script has ended, or wants another run.
  while (!shown && end_ && !has_stopped && IsSignalled() &&
         (submission.requeues_itself() || own_.HasScriptRequeued())) {
    std::this_thread::sleep_for(1s);
    shown = Refresh();
  }
  const bool is_whole = job_.time_limit >= submission.allocation() ||
                        own_.state().limits().was_changed();
  return PlanEnd(
      {.kind = kind_,
       .job = shown,
       .restarts = own_.restarts(),
       .got_sigterm = signalled_at_.has_value(),
       .must_move = has_stopped || MustMove(),
       .has_time_left = TimeLeft() > kShortestRest,
       .is_overdue = IsOverdue(),
       .is_superseded = own_.IsSuperseded() || secured_by_ == Next::kResubmit,
       .script_has_requeued = own_.HasScriptRequeued(),
       .script_may_requeue =
           submission.requeues_itself() && !has_stopped && !secured_by_,
       .is_hopeless = !has_stopped && !not_saved_.empty() && is_whole &&
                      !run_->HasAdvanced(),
       .grace_is_final = shown && slurm_.IsGraceFinal(*shown)});
}

void Runner::Review() {
  // Slurm's SIGKILL usually follows after 30 s.
  constexpr Nanos kLastTry = 10s;
  const EndPlan plan = Plan(false);
  has_listener_ended_ = false;
  if (std::exchange(have_steps_got_sigterm_, false) && is_undisturbed_ &&
      run_->HasOwnSteps()) {
    run_->Warn({.signal = SIGTERM});
  }
  if (plan.stop == EndPlan::Stop::kSecureAndSave) {
    SecureNextRun(plan.next);
  }
  // Slurm's SIGTERM is on its way, and one from here would be a second.
  if (kind_ != RunKind::kSavedBySsi && !signalled_at_ &&
      job_.state == slurm::JobView::State::kEnding && !own_.IsSuperseded()) {
    return;
  }
  const bool is_ending = job_.IsEnding() || own_.IsSuperseded();
  const bool is_signalled = signalled_at_ && is_ending;
  if (plan.stop == EndPlan::Stop::kTerminate) {
    Terminate(plan.next, is_signalled);
  } else if (plan.stop == EndPlan::Stop::kNo) {
    // Somebody has sent it to the batch script, and the job goes on.
    if (std::exchange(signalled_at_, std::nullopt) && !is_ending &&
        state_ != State::kSaving && kind_ != RunKind::kPlain) {
      run_->PassOn(SIGTERM);
    }
    if (kind_ != RunKind::kPlain && may_be_preempted_) {
      listener_.Start();
    }
  } else if (state_ == State::kSaving) {
    return;
  } else if (!not_saved_.empty() && is_ending &&
             (!signalled_at_ ||
              clock_.Monotonic() - *signalled_at_ > kLastTry)) {
    state_ = State::kSaving;
    run_->Kill();
  } else {
    state_ = State::kSaving;
    own_.ForgetOwnRequeue();  // Slurm has refused that
    run_->SaveAndStop(is_signalled);
  }
}

// If this fails, the next review and HandOver() try again.
void Runner::SecureNextRun(Next next) {
  own_.ForgetOwnRequeue();
  if (next != Next::kResubmit) {
    secured_by_ = next;  // also if only the answer is lost
    (void)(next == Next::kRequeue ? slurm_.Requeue() : slurm_.Revive());
  } else if (const auto id = slurm_.Resubmit()) {
    secured_by_ = next;
    TellOfNewJob(*id);
  }
}

// Slurm may kill this process before the script has ended.
void Runner::Terminate(Next verdict, bool is_signalled) {
  state_ = State::kTerminating;
  verdict_ = verdict;
  run_->Terminate(is_signalled);
  if (verdict == Next::kTimeOut && kind_ == RunKind::kSavedBySsi) {
    own_.state().clear_used_seconds();  // a retry has a new total
  }
  own_.state().set_has_seen_its_end(true);
  (void)own_.Commit();
}

// The job may have got more time since Slurm was last asked.
void Runner::ApproachTotal() {
  const auto is_warning_due = [this] {
    return time_warning_ && TimeLeft() <= time_warning_->notice;
  };
  if (is_warning_due()) {
    (void)Refresh();
  }
  if (is_warning_due()) {
    run_->Warn(*std::exchange(time_warning_, std::nullopt));
  }
  // For a retry with more time.
  const Nanos length =
      job_.time_limit == 0 ? total_ : std::chrono::seconds(job_.time_limit);
  if (checkpointed_for_ != total_ && !NeedsAnotherAllocation() &&
      run_->IsTimeToSave(std::min(TimeLeft(), UntilAllocationEnds()), length)) {
    checkpointed_for_ = total_;
    run_->Checkpoint();
  }
  if (TimeLeft() <= 0s && kind_ != RunKind::kPlain) {
    EnforceTotal();
  }
}

// If the allocation is longer than the rest of the total, Slurm is still to end
// the job, so that it is a TIMEOUT.
void Runner::EnforceTotal() {
  if (UntilAllocationEnds() < 60s || clock_.Monotonic() - reviewed_at_ < 30s ||
      !Refresh() || TimeLeft() > 0s) {
    return;
  }
  const Nanos elapsed =
      job_.end ? std::chrono::seconds(job_.time_limit) - UntilAllocationEnds()
               : 0s;
  if (slurm_.SetTimeLimit(job_, static_cast<unsigned>(std::max<std::int64_t>(
                                    elapsed / 1min, 1)))) {
    job_.end = clock_.Real();
  } else {
    TellInLog("the job has reached its time limit");
    Terminate(Next::kTimeOut, false);
  }
}

}  // namespace ssi::queue
