#include "tasks/submitted/runner/end_plan.h"

namespace ssi::queue {

namespace {

using Preemption = slurm::JobView::Preemption;
using enum EndPlan::Stop;
using enum EndPlan::Next;

EndPlan PlanWhileRunning(const EndFacts& facts) {
  const slurm::JobView& job = *facts.job;
  const bool has_grace = job.preemption == Preemption::kAnnounced;
  if (facts.kind == RunKind::kPlain || !(has_grace || facts.must_move)) {
    return {};
  }
  // A job that merely exits in its grace time is held at the fifth time.
  const auto next = !job.may_requeue || (has_grace && facts.grace_is_final)
                        ? kResubmit
                        : kRequeue;
  // The SIGTERM of a requeue would disturb a program that is saving itself.
  const bool secures =
      facts.is_overdue && (has_grace || !facts.is_hopeless) &&
      (facts.kind == RunKind::kSavedBySsi || next == kResubmit);
  return {secures ? kSecureAndSave : kSave, next};
}

EndPlan PlanWhileEnding(const EndFacts& facts) {
  const slurm::JobView& job = *facts.job;
  const bool is_preempted = job.preemption == Preemption::kCarriedOut;
  if (!is_preempted && job.reason != "TimeLimit") {
    return {kTerminate, job.reason.empty() ? kCancel : kFail};
  }
  if (facts.kind == RunKind::kPlain || !facts.has_time_left ||
      (facts.is_hopeless && !is_preempted)) {
    return {kTerminate, is_preempted ? kPreempted : kTimeOut};
  }
  return {kSecureAndSave, job.may_requeue ? kRevive : kResubmit};
}

}  // namespace

EndPlan PlanEnd(const EndFacts& facts) {
  using State = slurm::JobView::State;
  const auto stop = facts.kind == RunKind::kPlain ? kTerminate : kSave;
  if (facts.is_superseded) {
    return {stop, kLeave};
  }
  if (!facts.job || facts.job->state == State::kUnknown) {
    // Saving loses nothing, whatever the cause turns out to be.
    return facts.kind != RunKind::kPlain &&
                   (facts.got_sigterm || facts.must_move)
               ? EndPlan{kSave, kRequeue}
               : EndPlan();
  }
  if (facts.job->restarts > facts.restarts) {
    // A checkpoint would resume inside the script's trap, and end early.
    const bool is_own = facts.script_has_requeued ||
                        (facts.script_may_requeue &&
                         facts.job->preemption == Preemption::kNone);
    return is_own ? EndPlan{kTerminate, kStartAfresh} : EndPlan{stop, kLeave};
  }
  switch (facts.job->state) {
    case State::kRunning:
      return PlanWhileRunning(facts);
    case State::kEnding:
      return PlanWhileEnding(facts);
    case State::kCancelled:
      return {kTerminate, kCancel};
    default:
      // A controller that has crashed may not know that the job has started. If
      // it has ended the job, the dependents may have run.
      return {stop, kLeave};
  }
}

}  // namespace ssi::queue
