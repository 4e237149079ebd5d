#include "tasks/submitted/runner/runner.h"

#include <sys/wait.h>

#include <csignal>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/this_machine.h"
#include "base/wording.h"
#include "tasks/accounting/writer.h"
#include "tasks/relay/task_relay.h"
#include "tasks/runs/saved_run.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/sbatch_call.h"

namespace ssi::queue {

using namespace std::chrono_literals;
using accounting::TaskState;

namespace {

// Slurm may have spread the job over nodes, or have added a GPU.
std::string WhyNotSaved(OwnElement& own) {
  const Environment& real = own.environment();
  if (!own.job().requeue().empty()) {
    return "it saves itself";
  }
  if (own.state().run_directory().empty()) {
    if (!own.job().slurm().cannot_save().empty()) {
      return own.job().slurm().cannot_save();
    }
    if (ValueIn(real, "SLURM_JOB_NUM_NODES") != "1" ||
        !ValueIn(real, "SLURM_JOB_GPUS").empty()) {
      return "it has a GPU or several nodes";
    }
  }
  return WhyNotSavedHere(own);
}

}  // namespace

Runner::Runner(OwnElement& own)
    : own_(own),
      slurm_(own),
      why_not_saved_(WhyNotSaved(own)),
      kind_(why_not_saved_.empty()         ? RunKind::kSavedBySsi
            : !own.job().requeue().empty() ? RunKind::kSavesItself
                                           : RunKind::kPlain),
      longest_allocation_(std::chrono::seconds(own.job().slurm().allocation())),
      may_be_preempted_(own.job().slurm().may_be_preempted()) {}

int Runner::Run() {
  if (const std::string why = WhyHopeless(); !why.empty()) {
    return Finish(TaskState::kFailed, W_EXITCODE(kOwnFailure, 0), why);
  }
  // In the order of their numbers, SIGTERM comes before SIGCHLD.
  const auto handled = {SIGHUP,  SIGINT,  SIGQUIT, SIGABRT, SIGUSR1, SIGUSR2,
                        SIGALRM, SIGTERM, SIGCHLD, SIGURG,  SIGXCPU};
  (void)BlockSignals(handled);
  const auto signals =
      SignalSource::Make(loop_, handled, [this](const signalfd_siginfo& info) {
        OnSignal(static_cast<int>(info.ssi_signo));
      });
  if (const Status begun = signals ? Begin() : std::unexpected(signals.error());
      !begun) {
    using enum RunEnd::Kind;
    const Error& error = begun.error();
    end_ = {kind_ != RunKind::kPlain && IsStorageUnwritable(error) ? kLost
            : kind_ != RunKind::kSavedBySsi                        ? kFailed
            : error.code == ErrorCode::kUnsupported ? kUnfit
                                                    : kNotStarted,
            0, error.message};
  }
  while (!end_ && loop_.run_one() > 0) {
  }
  slurm_.SetScriptRuns(false);
  const int wait_status = Conclude(end_.value_or(RunEnd{RunEnd::Kind::kLost}));
  if (run_) {
    run_->Close();
  }
  if (HasEnded(own_.task())) {
    own_.CleanUp();
    (void)FeedJobs();
    NoteDelivery();
  }
  return wait_status;
}

// Includes a signal that the event loop has yet to read.
bool Runner::IsSignalled() const {
  sigset_t pending{};
  ::sigpending(&pending);
  return signalled_at_ || ::sigismember(&pending, SIGTERM) == 1;
}

// If Slurm runs the job again after this, somebody has asked for that. But from
// 24.05 on, it repeats a job that has had a grace time in any earlier run.
void Runner::NoteDelivery() {
  if (is_undisturbed_ && !own_.state().has_had_grace() && !IsSignalled() &&
      !secured_by_) {
    own_.state().set_is_delivered(true);
    (void)own_.Commit();
  }
}

// Slurm does not limit how often a job requeues itself.
std::string Runner::WhyHopeless() {
  const ElementRecord& state = own_.state();
  if (own_.job().rehearsal() > 0 && kind_ != RunKind::kSavedBySsi) {
    return fmt::format("rehearsal failed: the job cannot be saved on {}: {}",
                       HostName(), why_not_saved_);
  }
  // Its changes are undone each time, so it would never get further.
  if (own_.job().rehearsal() > 0 && state.own_requeues() > 0) {
    return "rehearsal incomplete: the script has requeued its job";
  }
  // It has got --requeue from ssi, which then could not save it.
  if (kind_ == RunKind::kPlain && IsContinued(own_.job()) &&
      own_.job().runs_once() && own_.restarts() > 0 &&
      own_.task().starts() > 0) {
    return "it was interrupted, cannot be saved, and has --no-requeue, as "
           "given or as the site's default";
  }
  if (kind_ == RunKind::kSavesItself) {
    return state.penalty() >= 2 * kIdleAllocationPenalty
               ? "two runs in a row have changed no file, so it does not save "
                 "itself: check the signal and the time in "
                 "--ssi-requeue=SIGNAL@SECONDS"
           : own_.job().has_time() && own_.job().time() == 0 &&
                   state.repeats() + 1 >= kMaxRepeats
               ? fmt::format(
                     "it has not finished in {} runs; --time allows more",
                     kMaxRepeats)
               : "";
  }
  return kind_ == RunKind::kSavedBySsi && (state.penalty() >= kMaxPenalty ||
                                           state.repeats() >= kMaxRepeats)
             ? "its allocations keep ending before it has made progress"
             : "";
}

// ---- running ----------------------------------------------------------------

Status Runner::Begin() {
  const Job& job = own_.job();
  total_ = std::chrono::seconds(own_.state().limits().slurm_job().empty()
                                    ? job.time()
                                    : own_.state().limits().total());
  used_ = used_before_ = InNanos(own_.state().used_seconds());
  if (kind_ != RunKind::kPlain && !Refresh()) {
    job_ = slurm::JobView::FromVariables(own_.environment());
  }
  if (own_.was_lost() && may_be_preempted_) {
    own_.state().set_has_had_grace(true);
  }
  BeginCharging();
  FollowPartition();
  // Slurm sends it to any other job.
  if (const auto warning = tasks::ParseRequeueOption(job.signal());
      warning && IsContinued(job) && TimeLeft() > warning->notice) {
    time_warning_ = *warning;
  }
  penalty_ = own_.state().penalty();
  // In case this run gets no chance to say how it has ended.
  own_.state().set_penalty(penalty_ +
                           (kind_ == RunKind::kSavedBySsi ? kLossPenalty : 0));
  own_.state().clear_has_asked_accounting();
  own_.state().clear_has_seen_its_end();
  own_.state().clear_runtime_directory();
  PutState(own_.task(), TaskState::kRunning);
  own_.task().set_node(HostName());
  own_.task().set_takes_checkpoints(kind_ == RunKind::kSavedBySsi);
  own_.task().set_starts(own_.task().starts() + 1);
  own_.task().clear_cause();
  own_.task().clear_as_of();
  AddEvent("started");
  SSI_TRY(own_.Commit());
  if (job_.array_throttle == 1 && own_.task().starts() == 1 && job.has_time() &&
      job.time() != job.slurm().allocation()) {
    slurm_.ChainLaterElements();
  }
  if (kind_ == RunKind::kPlain && IsContinued(job) && job.has_time() &&
      job.time() != job.slurm().allocation()) {
    SetWarning(why_not_saved_);
  }
  const ScriptRun::Hooks hooks{std::bind_front(&Runner::OnRunning, this),
                               std::bind_front(&Runner::OnCheckpoint, this),
                               std::bind_front(&Runner::OnNotSaved, this),
                               std::bind_front(&Runner::SetWarning, this),
                               [this](const RunEnd& end) { end_ = end; },
                               std::bind_front(&Runner::IsSignalled, this)};
  if (kind_ != RunKind::kPlain && may_be_preempted_) {
    listener_.Start();
    if (job.array().empty()) {
      KeepNamesakesWaiting(job, own_.slurm_job());
    }
  }
  auto run = job.rehearsal() > 0 ? MakeRehearsedScript(loop_, own_, hooks)
             : kind_ == RunKind::kSavedBySsi
                 ? MakeSavedScript(loop_, own_, hooks)
                 : MakePlainScript(loop_, own_, hooks);
  SSI_TRY(run->Start(job_.time_limit, total_));
  run_ = std::move(run);
  slurm_.SetScriptRuns(true);
  ticked_at_ = reviewed_at_ = stored_at_ = clock_.Monotonic();
  Tick();
  return {};
}

void Runner::BeginCharging() {
  const Nanos now = clock_.Real();
  const Nanos start = job_.end && job_.time_limit > 0
                          ? *job_.end - std::chrono::seconds(job_.time_limit)
                          : now;
  meter_.Begin(
      {.cpus = CountCpus(ValueIn(OwnEnvironment(), "SLURM_JOB_CPUS_PER_NODE")),
       .queued_at =
           std::max(own_.job().submitted_at(), own_.state().updated_at()),
       .at = InSeconds(std::min(start, now))},
      own_.task());
}

void Runner::Charge() {
  const bool is_resuming = state_ == State::kStarting && used_ > 0s;
  meter_.Charge(InSeconds(clock_.Real()),
                is_resuming || state_ == State::kSaving, own_.task());
}

void Runner::AddEvent(const char* kind) {
  Charge();
  accounting::AddEvent(own_.task(), kind, HostName(), InSeconds(clock_.Real()));
}

void Runner::OnRunning(bool is_repeat) {
  state_ = std::max(state_, State::kRunning);
  own_.state().set_repeats(own_.state().repeats() + (is_repeat ? 1 : 0));
  if (is_repeat && kind_ != RunKind::kSavesItself) {
    used_ = used_before_ = {};
    own_.state().clear_used_seconds();
  } else if (kind_ == RunKind::kSavesItself) {
    own_.state().set_used_seconds(InSeconds(used_ + 1ms));  // it has begun
  }
  (void)own_.Commit();
}

void Runner::OnCheckpoint() {
  SetWarning("");
  penalty_ = 0;
  own_.state().set_penalty(0);
  own_.state().set_used_seconds(InSeconds(used_));
  own_.task().set_checkpointed_at(InSeconds(clock_.Real()));
  AddEvent("checkpoint");
  (void)own_.Commit();
}

// The obstacle may pass, so Tick() tries again.
void Runner::OnNotSaved(const std::string& reason) {
  not_saved_ = reason;
  if (state_ == State::kSaving) {
    state_ = State::kRunning;
    reviewed_at_ = clock_.Monotonic();
  }
}

// Tells the owner in the log, in `ssictl status` and, if the job will not fit
// into this allocation, in squeue. "" takes that back.
void Runner::SetWarning(const std::string& save_failure) {
  const bool will_not_fit =
      !save_failure.empty() &&
      (kind_ == RunKind::kPlain || NeedsAnotherAllocation());
  const bool was_warned = !own_.task().save_failure().empty();
  own_.task().set_save_failure(ValidUtf8(save_failure));
  if (!save_failure.empty()) {
    (void)own_.Commit();
  }
  if (will_not_fit && !has_commented_) {
    TellInLog(fmt::format(
        "warning: the job{}, and its --time exceeds this allocation, at whose "
        "end it would lose its work: {}. Or, {}",
        kind_ == RunKind::kPlain ? " cannot be saved" : "'s saves keep failing",
        save_failure, tasks::AdviceToSaveItself()));
    slurm_.Comment(
        fmt::format("cannot be saved, and will not fit; see ssictl why {}",
                    own_.element().name().Text()));
    has_commented_ = true;
  } else if (!save_failure.empty() && !was_warned) {
    TellInLog("warning: the job's saves keep failing: " + save_failure);
  } else if (save_failure.empty() && was_warned) {
    slurm_.Comment("");
    has_commented_ = false;
  }
}

void Runner::Tick() {
  constexpr Nanos kLongestTick = 6s;  // more is a suspension
  tick_.Start(500ms, [this] { Tick(); });
  const Nanos now = clock_.Monotonic();
  const Nanos passed = now - std::exchange(ticked_at_, now);
  used_ += state_ != State::kStarting && passed < kLongestTick ? passed : 0s;
  if (const Status kept = own_.Renew(); !kept) {
    run_->Kill();
    end_ = {RunEnd::Kind::kLost, 0, kept.error().message};
    return;
  }
  if (now - reloaded_at_ > 2s) {
    FollowUpdates();
  }
  run_->Tick();
  Listen();
  Charge();
  own_.task().set_run_seconds(InSeconds(used_));
  own_.task().set_as_of(InSeconds(clock_.Real()));
  if (now - stored_at_ > 30s) {
    stored_at_ = now;
    if (kind_ == RunKind::kSavesItself) {
      own_.state().set_used_seconds(InSeconds(used_));
    }
    (void)own_.Commit();
  }
  if (review_.running() || end_) {
    return;
  }
  if (IsReviewDue()) {
    Review();
  } else if (state_ == State::kRunning && total_ > 0s) {
    ApproachTotal();
  }
}

// Review() decides what SIGTERM means.
void Runner::Listen() {
  has_listener_ended_ = listener_.TakeEnd() || has_listener_ended_;
  for (const int signal : listener_.TakeSignals()) {
    if (signal == SIGTERM) {
      have_steps_got_sigterm_ = true;
    } else if (run_->HasOwnSteps()) {
      run_->Warn({.signal = signal});
    }
  }
  if (!has_listener_ended_ && is_undisturbed_ && !signalled_at_ &&
      state_ <= State::kRunning && run_->HasOwnSteps()) {
    listener_.Start();
  }
}

void Runner::OnSignal(int signal) {
  if (!run_ || end_) {
    return;
  }
  if (signal == SIGCHLD) {
    run_->Tick();
    return;
  }
  if (signal == SIGTERM && !signalled_at_) {
    signalled_at_ = clock_.Monotonic();
  }
  if (signal == SIGTERM || (signal == SIGURG && IsContinued(own_.job()))) {
    // Slurm sends SIGTERM twice.
    review_.Start(kShutdownSkew, [this] {
      if (state_ != State::kTerminating && !end_) {
        Review();
      }
    });
  }
  // Review() decides what SIGTERM means for a job that may go on.
  if (signal == SIGTERM ? kind_ == RunKind::kPlain
                        : signal != SIGURG || !IsContinued(own_.job())) {
    run_->PassOn(signal);
  }
}

}  // namespace ssi::queue
