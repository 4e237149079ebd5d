#include "tasks/queue/runner/end_plan.h"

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
  return {kSave, !job.may_requeue || (has_grace && facts.grace_is_final)
                     ? kResubmit
                     : kRequeue};
}

EndPlan PlanWhileEnding(const EndFacts& facts) {
  const slurm::JobView& job = *facts.job;
  const bool is_preempted = job.preemption == Preemption::kCarriedOut;
  if (!is_preempted && !job.has_hit_limit) {
    return {kTerminate, kCancel};
  }
  if (facts.kind == RunKind::kPlain || !facts.has_time_left ||
      (facts.is_hopeless && !is_preempted)) {
    return {kTerminate, is_preempted ? kPreempted : kTimeOut};
  }
  if (!job.may_requeue) {
    return {kSave, kResubmit};
  }
  // Until it is revived, Slurm lets `singleton` dependents start, and may kill
  // the save. But an early requeue could be taken for the script's own.
  const bool revives_first = is_preempted &&
                             facts.kind == RunKind::kSavedBySsi &&
                             !facts.script_may_requeue;
  return {revives_first ? kReviveAndSave : kSave, kRevive};
}

}  // namespace

EndPlan PlanEnd(const EndFacts& facts) {
  const auto stop = facts.kind == RunKind::kPlain ? kTerminate : kSave;
  if (facts.is_superseded) {
    return {stop, kLeave};
  }
  if (!facts.job) {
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
  return facts.job->state == slurm::JobView::State::kRunning
             ? PlanWhileRunning(facts)
             : PlanWhileEnding(facts);
}

}  // namespace ssi::queue
