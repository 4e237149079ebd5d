// What a Runner does when the script has ended or was stopped.
#include <sys/wait.h>

#include <csignal>
#include <thread>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/this_machine.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/batch/outcome.h"
#include "tasks/relay/task_relay.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/runner/runner.h"

namespace ssi::queue {

using namespace std::chrono_literals;
using accounting::TaskState;

int Runner::Conclude(const RunEnd& end) {
  if (!own_.Renew()) {
    return W_EXITCODE(kUnfinishedStatus, 0);
  }
  if (oom_.HasKillInJob()) {
    own_.state().set_has_run_out_of_memory(true);
  }
  std::this_thread::sleep_for(review_.running() ? kShutdownSkew : 0s);
  if (verdict_) {
    (void)Plan(false);  // for the job's present limit
    return HandOver({EndPlan::Stop::kTerminate, *verdict_});
  }
  return end.kind == RunEnd::Kind::kExited || end.kind == RunEnd::Kind::kFailed
             ? ConcludeWithResult(end)
             : ConcludeUnfinished(end);
}

// Slurm ends or requeues a job only with a signal, which a saved script does
// not get before its runner.
bool Runner::MayBeDisturbed() const {
  return kind_ != RunKind::kSavedBySsi || !is_undisturbed_ || IsSignalled() ||
         state_ == State::kSaving || may_be_preempted_ || secured_by_ ||
         own_.job().slurm().requeues_itself() || own_.HasScriptRequeued() ||
         own_.IsSuperseded();
}

int Runner::ConcludeWithResult(const RunEnd& end) {
  if (!MayBeDisturbed()) {
    return FinishWith(end);
  }
  const EndPlan plan = Plan(false);
  const bool would_move =
      plan.next == Next::kRequeue || plan.next == Next::kResubmit;
  const bool is_cut_short = job_.IsEnding() || signalled_at_;
  if (plan.next == Next::kGoOn || (would_move && !is_cut_short)) {
    return FinishWith(end);
  }
  // Slurm's signal may be what has ended a script that ssi does not shield.
  if (kind_ == RunKind::kSavedBySsi &&
      (would_move || plan.next == Next::kLeave || plan.next == Next::kRevive)) {
    // The next run exits with it, and so Slurm gets the right state.
    const int wait_status = FinishWith(end);
    if (plan.next == Next::kRevive) {
      (void)slurm_.Revive();
    }
    return wait_status;
  }
  if (kind_ == RunKind::kSavesItself) {
    (void)RecordStop({RunEnd::Kind::kSaved});
  }
  return HandOver(plan);
}

int Runner::ConcludeUnfinished(const RunEnd& end) {
  // First, since Slurm may answer late.
  if (const Status recorded = RecordStop(end); !recorded) {
    TellInLog(recorded.error().message);
  }
  const EndPlan plan = Plan(true);
  const bool is_unfit = end.kind == RunEnd::Kind::kUnfit;
  if ((is_unfit || end.kind == RunEnd::Kind::kNotStarted) &&
      plan.next == Next::kRequeue) {
    own_.AddMessage(
        fmt::format("cannot run on {}: {}", HostName(), end.reason));
    // With all nodes excluded, it would wait for ever.
    if (own_.state().penalty() >= kMaxPenalty ||
        (is_unfit && !slurm_.HasOtherNode(job_))) {
      return Finish(TaskState::kFailed, W_EXITCODE(kOwnFailure, 0),
                    "no node can run it: " + end.reason);
    }
  }
  const int wait_status = HandOver(plan);
  if (is_unfit && !HasEnded(own_.task())) {
    (void)slurm_.ExcludeThisNode(job_);
  }
  return wait_status;
}

Status Runner::RecordStop(const RunEnd& end) {
  ElementRecord& state = own_.state();
  const bool is_saved = end.kind == RunEnd::Kind::kSaved;
  if (is_saved) {
    state.set_used_seconds(InSeconds(used_ + 1ms));
    own_.task().set_checkpointed_at(InSeconds(clock_.Real()));
    TellOfSave(own_);
    SetWarning("");
  }
  if (run_ && run_->HasAdvanced()) {
    state.set_penalty(0);
  } else if (end.kind != RunEnd::Kind::kUnfit) {
    state.set_penalty(
        penalty_ + (MustMove() ? kIdleAllocationPenalty : kPreemptionPenalty));
  }
  PutState(own_.task(), own_.task().checkpointed_at() > 0
                            ? TaskState::kSaved
                            : TaskState::kWaiting);
  AddEvent(is_saved ? "saved" : "interrupted");
  own_.task().clear_node();
  return own_.Commit();
}

// Tries for as long as Slurm lets this process live.
int Runner::HandOver(EndPlan plan) {
  constexpr int kTerminated = W_EXITCODE(128 + SIGTERM, 0);
  for (int tries = 0;; plan = Plan(true)) {
    switch (own_.IsCancelled() ? Next::kCancel : plan.next) {
      case Next::kCancel:
        return Finish(TaskState::kCancelled, kTerminated, "");
      case Next::kFail:
        return Finish(TaskState::kFailed, kTerminated,
                      fmt::format("Slurm has ended it ({})", job_.reason));
      case Next::kPreempted:
        return Finish(TaskState::kFailed, kTerminated, "preempted");
      case Next::kTimeOut:
        return Finish(
            TaskState::kFailed, kTerminated,
            TimeLeft() > kShortestRest && !not_saved_.empty()
                ? fmt::format(
                      "it outlasts a whole allocation, and cannot be saved: {}",
                      not_saved_)
                : "timed out");
      case Next::kStartAfresh:
        (void)own_.StartAfresh();
        used_ = {};
        [[fallthrough]];
      case Next::kGoOn:
      case Next::kLeave:
        PrepareNextRun();
        return W_EXITCODE(kUnfinishedStatus, 0);
      case Next::kResubmit:
        if (const auto id = slurm_.Resubmit()) {
          TellOfNewJob(*id);
        } else {
          TellInLog(fmt::format(
              "the job is saved, but Slurm neither requeues it nor accepts a "
              "new one from here ({}); `ssictl status` submits it",
              id.error().message));
        }
        return W_EXITCODE(kUnfinishedStatus, 0);
      case Next::kRequeue:
      case Next::kRevive:
        std::this_thread::sleep_for(
            std::chrono::seconds(std::min(tries++ / 2, 2)));
        Charge();
        meter_.Stop();
        (void)(plan.next == Next::kRequeue ? slurm_.Requeue()
                                           : slurm_.Revive());
        (void)own_.Renew();
    }
  }
}

// A shorter last allocation starts sooner, and Slurm's own limit then ends it.
// A cut by --time-min would outlast the requeue.
void Runner::PrepareNextRun() {
  Charge();
  FollowUpdates();
  const Nanos longest = longest_allocation_;
  if (GetState(own_.task()) == TaskState::kRunning) {
    PutState(own_.task(), TaskState::kWaiting);
  }
  (void)own_.Commit();
  if (kind_ == RunKind::kPlain || own_.IsSuperseded() ||
      secured_by_ == Next::kResubmit) {
    return;
  }
  slurm_.ApplyUpdates();
  if (own_.job().has_time() && longest > 0s &&
      !own_.state().limits().was_changed()) {
    const Nanos wanted =
        std::clamp<Nanos>(TimeLeft(), 1s, longest) +
        (used_ > 0s ? InNanos(own_.state().move_seconds()) : 0s);
    const auto minutes = static_cast<unsigned>(
        std::chrono::ceil<std::chrono::minutes>(std::min(wanted, longest))
            .count());
    if (60 * minutes != own_.state().limits().allocation()) {
      slurm_.SetNextTimeLimit(minutes);
    }
  }
  if (kind_ == RunKind::kSavedBySsi && own_.job().ntasks() > 1 && used_ > 0s) {
    slurm_.RequireOneNode();
  }
}

int Runner::FinishWith(const RunEnd& end) {
  if (end.kind == RunEnd::Kind::kFailed) {
    return Finish(TaskState::kFailed, W_EXITCODE(kOwnFailure, 0), end.reason);
  }
  // Slurm forgets such a kill at a requeue.
  if (own_.state().has_run_out_of_memory() && end.wait_status == 0) {
    return Finish(TaskState::kFailed, W_EXITCODE(1, 0),
                  "a process was killed for lack of memory; raise --mem");
  }
  batch::TaskResult result;
  result.wait_status = end.wait_status;
  own_.task().set_exited(WIFEXITED(end.wait_status));
  own_.task().set_cause(
      end.wait_status == 0
          ? ""
          : ValidUtf8(fmt::format("{}{}{}", batch::OutcomeText(result),
                                  end.reason.empty() ? "" : ": ", end.reason)));
  return Finish(end.wait_status == 0 ? TaskState::kDone : TaskState::kFailed,
                end.wait_status, "");
}

// A `cause` is ssi's own, and goes into the log.
int Runner::Finish(TaskState state, int wait_status, const std::string& cause) {
  constexpr int kBySignal = 128;
  accounting::Task& task = own_.task();
  // Otherwise Slurm has yet to say so, and a later command frees them.
  if (state == TaskState::kCancelled &&
      (own_.IsCancelled() || job_.state == slurm::JobView::State::kCancelled)) {
    ForgetCheckpoints(own_.state());
  }
  PutState(task, state);
  task.set_exit_status(WIFSIGNALED(wait_status)
                           ? kBySignal + WTERMSIG(wait_status)
                           : WEXITSTATUS(wait_status));
  task.set_exited(task.exited());
  task.set_run_seconds(InSeconds(used_));
  if (!cause.empty()) {
    task.set_cause(ValidUtf8(cause));
  }
  TellTheUntold(own_);
  if (!cause.empty() && verdict_.value_or(Next::kGoOn) == Next::kGoOn) {
    TellInLog(cause);
  }
  AddEvent("ended");
  if (const Status recorded = RecordResult(); !recorded) {
    TellInLog("the result is not recorded: " + recorded.error().message);
  }
  return wait_status;
}

// Slurm's record has the result too, if the job exits before its limit.
Status Runner::RecordResult() {
  const Nanos deadline = clock_.Monotonic() + (is_undisturbed_ ? 5min : 0s);
  Status recorded;
  while (!(recorded = own_.Commit()) && IsStorageUnwritable(recorded.error()) &&
         clock_.Monotonic() < deadline && UntilAllocationEnds() > 5s) {
    std::this_thread::sleep_for(1s);
  }
  return recorded;
}

}  // namespace ssi::queue
