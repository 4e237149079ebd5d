#include "tasks/queue/runner/runner.h"

#include <sys/wait.h>

#include <csignal>
#include <thread>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/log.h"
#include "base/text_format.h"
#include "base/this_machine.h"
#include "base/wording.h"
#include "tasks/accounting/writer.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/batch/outcome.h"
#include "tasks/host/oom_watch.h"
#include "tasks/job/submissions.h"
#include "tasks/queue/feeder.h"
#include "tasks/queue/runner/allocation_meter.h"
#include "tasks/queue/runner/job_log.h"
#include "tasks/queue/runner/own_job.h"
#include "tasks/queue/runner/script_run.h"
#include "tasks/queue/sbatch_call.h"
#include "tasks/relay/task_relay.h"

namespace ssi::queue {

namespace {

using namespace std::chrono_literals;
using accounting::TaskState;
using Next = EndPlan::Next;
using RunEnd = ScriptRun::End;

constexpr int kUnfinishedStatus = 75;  // EX_TEMPFAIL
// With less of its total left, a job gets no further allocation.
constexpr Nanos kShortestRest = 15s;
// A job fails at kMaxPenalty. The others are what a run without progress adds.
constexpr unsigned kMaxPenalty = 20;
constexpr unsigned kPreemptionPenalty = 1;
constexpr unsigned kLossPenalty = 4;
constexpr unsigned kIdleAllocationPenalty = 7;
constexpr unsigned kMaxRepeats = 20;

// Slurm may have spread the job over nodes, or have added a GPU.
RunKind KindOfRun(OwnElement& own) {
  const Environment real = OwnEnvironment();
  const bool is_savable = own.job().slurm().cannot_save().empty() &&
                          ValueIn(real, "SLURM_JOB_NUM_NODES") == "1" &&
                          ValueIn(real, "SLURM_JOB_GPUS").empty();
  return !own.job().requeue().empty() ? RunKind::kSavesItself
         : is_savable || !own.state().run_directory().empty()
             ? RunKind::kSavedBySsi
             : RunKind::kPlain;
}

// Owner: RunJob().
class Runner {
 public:
  explicit Runner(OwnElement& own)
      : own_(own), slurm_(own), kind_(KindOfRun(own)) {}

  // Returns the wait status with which to exit.
  int Run();

 private:
  enum class State : std::uint8_t {
    kStarting,
    kRunning,
    kSaving,
    kTerminating
  };

  [[nodiscard]] std::string WhyHopeless();
  Status Begin();
  void Tick();
  void OnSignal(int signal);
  void OnRunning(bool is_repeat);
  void WarnOfRepeatedSubmissions(bool is_repeat);
  void TellWarning();
  void OnCheckpoint();
  void OnNotSaved(const std::string& reason);
  void AddEvent(const char* kind);
  void BeginCharging();
  void Charge();

  [[nodiscard]] Nanos TimeLeft() const {
    return total_ == 0s ? Nanos::max() : total_ - used_;
  }
  [[nodiscard]] bool MustMove() const;
  // Asks Slurm.
  EndPlan Plan(bool has_stopped);
  void Review();
  void EnforceTotal();

  int Conclude(const RunEnd& end);
  int ConcludeWithResult(const RunEnd& end);
  int ConcludeUnfinished(const RunEnd& end);
  Status RecordStop(const RunEnd& end);
  int HandOver(EndPlan plan);
  void PrepareNextRun();
  int Finish(TaskState state, int wait_status, const std::string& cause);
  int FinishWith(const RunEnd& end);
  void NoteDelivery();
  void Terminate(Next verdict, bool is_signalled);

  OwnElement& own_;
  OwnSlurmJob slurm_;
  RunKind kind_;
  Loop loop_;
  SystemClock clock_;
  tasks::OomWatch oom_;
  std::unique_ptr<ScriptRun> run_;
  State state_ = State::kStarting;
  std::optional<RunEnd> end_;

  slurm::JobView job_;           // Slurm's last answer
  bool is_undisturbed_ = false;  // by that answer, if there was one
  Nanos total_{};                // 0: no limit
  Nanos used_{};
  Nanos ticked_at_{};
  Nanos reviewed_at_{};
  Nanos stored_at_{};
  unsigned penalty_ = 0;  // before this run
  std::string not_saved_;
  std::optional<Nanos> unsaved_since_;  // the first of the failures in a row
  AllocationMeter meter_;
  std::optional<Nanos> signalled_at_;  // by SIGTERM
  std::optional<Next> verdict_;        // why it is being terminated
  Timer tick_{loop_};
  Timer review_{loop_};
  std::string warning_;  // for the log
  Timer warn_{loop_};
};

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
    const auto kind = kind_ == RunKind::kSavedBySsi ? RunEnd::Kind::kUnfit
                                                    : RunEnd::Kind::kFailed;
    end_ = {kind_ != RunKind::kPlain && IsLackOfSpace(begun.error())
                ? RunEnd::Kind::kLost
                : kind,
            0, begun.error().message};
  }
  while (!end_ && loop_.run_one() > 0) {
  }
  TellWarning();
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

// If Slurm runs the job again after this, somebody has asked for that. But from
// 24.05 on, it repeats a job that has had a grace time in any earlier run.
void Runner::NoteDelivery() {
  sigset_t pending{};
  ::sigpending(&pending);
  const bool was_spared =
      own_.restarts() == 0 || !own_.job().slurm().may_be_preempted();
  if (is_undisturbed_ && was_spared && !signalled_at_ &&
      ::sigismember(&pending, SIGTERM) == 0) {
    own_.state().set_is_delivered(true);
    (void)own_.Commit();
  }
}

// Slurm does not limit how often a job requeues itself.
std::string Runner::WhyHopeless() {
  const ElementRecord& state = own_.state();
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
  constexpr int kTries = 3;
  const Job& job = own_.job();
  std::optional<slurm::JobView> shown;
  for (int i = 0; i < kTries && !shown && kind_ != RunKind::kPlain; ++i) {
    shown = slurm_.Show();
  }
  job_ = shown.value_or(slurm::JobView());
  BeginCharging();
  // Without --time it has Slurm's default, and an administrator may have given
  // it more.
  const bool is_unlimited = job.has_time() && job.time() == 0;
  total_ = std::chrono::seconds(
      is_unlimited ? 0 : std::max(job.time(), job_.time_limit));
  used_ = InNanos(own_.state().used_seconds());
  penalty_ = own_.state().penalty();
  // In case this run gets no chance to say how it has ended.
  own_.state().set_penalty(penalty_ +
                           (kind_ == RunKind::kSavedBySsi ? kLossPenalty : 0));
  own_.state().set_may_resume(kind_ != RunKind::kPlain);
  own_.state().clear_runtime_directory();
  PutState(own_.task(), TaskState::kRunning);
  own_.task().set_node(HostName());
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
    TellInLog(
        "warning: the job has a GPU or several nodes, so it cannot be saved, "
        "and ends with this allocation");
  }
  const ScriptRun::Hooks hooks{std::bind_front(&Runner::OnRunning, this),
                               std::bind_front(&Runner::OnCheckpoint, this),
                               std::bind_front(&Runner::OnNotSaved, this),
                               [this](const RunEnd& end) {
                                 end_ = end;
                               }};
  if (kind_ != RunKind::kPlain && job.slurm().may_be_preempted()) {
    slurm_.Listen();
  }
  auto run = kind_ == RunKind::kSavedBySsi ? MakeSavedRun(loop_, own_, hooks)
                                           : MakePlainRun(own_, hooks);
  SSI_TRY(run->Start(job_.time_limit, total_));
  run_ = std::move(run);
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
  WarnOfRepeatedSubmissions(is_repeat);
  own_.state().set_repeats(own_.state().repeats() + (is_repeat ? 1 : 0));
  if (is_repeat && kind_ != RunKind::kSavesItself) {
    used_ = {};
    own_.state().clear_used_seconds();
  } else if (kind_ == RunKind::kSavesItself) {
    own_.state().set_used_seconds(InSeconds(used_ + 1ms));  // it has begun
  }
  (void)own_.Commit();
}

// A checkpoint shows the job as it was when its save began.
void Runner::WarnOfRepeatedSubmissions(bool is_repeat) {
  constexpr double kLongestUsualSave = 60;
  const double saved_at =
      is_repeat
          ? 0
          : std::max(0.0, own_.task().checkpointed_at() - kLongestUsualSave -
                              own_.state().move_seconds());
  const std::size_t count =
      own_.task().starts() > 1
          ? tasks::CountSubmissions(own_.directory(), saved_at)
          : 0;
  if (count > 0) {
    const std::string text = fmt::format(
        "warning: the job goes on from an earlier state, so it may repeat its "
        "last {}; `squeue --me` shows any duplicates",
        count == 1 ? "submission" : fmt::format("{} submissions", count));
    own_.AddMessage(text);
    // A script that begins again first empties its log.
    warning_ = text;
    warn_.Start(3s, [this] { TellWarning(); });
  }
}

void Runner::TellWarning() {
  if (!warning_.empty()) {
    TellInLog(std::exchange(warning_, ""));
  }
}

void Runner::OnCheckpoint() {
  unsaved_since_.reset();
  own_.task().clear_save_failure();
  penalty_ = 0;
  own_.state().set_penalty(0);
  own_.state().set_used_seconds(InSeconds(used_));
  own_.task().set_checkpointed_at(InSeconds(clock_.Real()));
  AddEvent("checkpoint");
  (void)own_.Commit();
}

// The obstacle may pass, so Tick() tries again.
void Runner::OnNotSaved(const std::string& reason) {
  constexpr Nanos kLasting = 20s;
  not_saved_ = reason;
  unsaved_since_ = unsaved_since_.value_or(clock_.Monotonic());
  if (clock_.Monotonic() - *unsaved_since_ > kLasting) {
    if (own_.task().save_failure().empty()) {
      TellInLog("warning: the job's saves keep failing: " + reason);
    }
    own_.task().set_save_failure(ValidUtf8(reason));
    (void)own_.Commit();
  }
  if (state_ == State::kSaving) {
    state_ = State::kRunning;
    reviewed_at_ = clock_.Monotonic();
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
  run_->Tick(TimeLeft());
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
  const bool lacks_answer = kind_ != RunKind::kPlain &&
                            job_.partition.empty() && now - reviewed_at_ > 30s;
  const bool is_due =
      now - reviewed_at_ > 2s &&
      (signalled_at_ || job_.preemption != slurm::JobView::Preemption::kNone ||
       (MustMove() && (not_saved_.empty() || now - reviewed_at_ > 5s)));
  if (review_.running()) {
    return;
  }
  if (!end_ && state_ <= State::kRunning &&
      (slurm_.HasHeard() || is_due || lacks_answer || own_.IsSuperseded())) {
    Review();
  } else if (!end_ && state_ == State::kRunning && TimeLeft() <= 0s &&
             kind_ != RunKind::kPlain) {
    EnforceTotal();
  }
}

void Runner::OnSignal(int signal) {
  if (!run_ || end_) {
    return;
  }
  if (signal == SIGCHLD) {
    run_->Tick(TimeLeft());
    return;
  }
  if (signal == SIGTERM && !signalled_at_) {
    signalled_at_ = clock_.Monotonic();
  }
  if (signal == SIGTERM || (signal == SIGURG && IsContinued(own_.job()))) {
    // Slurm sends SIGTERM twice, and the second one would kill scontrol.
    review_.Start(kShutdownSkew, [this] {
      if (state_ != State::kTerminating && !end_) {
        Review();
      }
    });
  } else {
    run_->Signal(signal);
  }
}

// ---- stopping ---------------------------------------------------------------

bool Runner::MustMove() const {
  if (!job_.end || !run_) {
    return false;
  }
  const Nanos left = *job_.end - clock_.Real();
  return TimeLeft() > std::max<Nanos>(left, 0s) + kShortestRest &&
         run_->IsTimeToSave(left, std::chrono::seconds(job_.time_limit));
}

EndPlan Runner::Plan(bool has_stopped) {
  const SlurmSubmission& submission = own_.job().slurm();
  const auto shown = slurm_.Show();
  job_ = shown.value_or(job_);
  reviewed_at_ = clock_.Monotonic();
  is_undisturbed_ = shown && shown->restarts == own_.restarts() &&
                    shown->state == slurm::JobView::State::kRunning &&
                    shown->preemption == slurm::JobView::Preemption::kNone;
  const bool is_whole = job_.time_limit >= submission.allocation();
  return PlanEnd(
      {.kind = kind_,
       .job = shown,
       .restarts = own_.restarts(),
       .got_sigterm = signalled_at_.has_value(),
       .must_move = has_stopped || MustMove(),
       .has_time_left = TimeLeft() > kShortestRest,
       .is_superseded = own_.IsSuperseded(),
       .script_has_requeued = own_.HasScriptRequeued(),
       .script_may_requeue = submission.requeues_itself() && !has_stopped,
       .is_hopeless = !has_stopped && !not_saved_.empty() && is_whole &&
                      !run_->HasAdvanced(),
       .grace_is_final = shown && slurm_.IsGraceFinal(*shown)});
}

void Runner::Review() {
  // Slurm's SIGKILL usually follows after 30 s.
  constexpr Nanos kLastTry = 10s;
  const EndPlan plan = Plan(false);
  const bool is_ending =
      job_.state == slurm::JobView::State::kEnding || own_.IsSuperseded();
  const bool is_signalled = signalled_at_ && is_ending;
  if (plan.stop == EndPlan::Stop::kTerminate) {
    Terminate(plan.next, is_signalled);
  } else if (plan.stop == EndPlan::Stop::kNo) {
    // Somebody has sent it to the batch script alone.
    if (std::exchange(signalled_at_, std::nullopt) && !is_ending &&
        state_ != State::kSaving) {
      run_->Signal(SIGTERM);
    }
    if (kind_ != RunKind::kPlain && own_.job().slurm().may_be_preempted()) {
      slurm_.Listen();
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

// Slurm may kill this process before the script has ended.
void Runner::Terminate(Next verdict, bool is_signalled) {
  state_ = State::kTerminating;
  verdict_ = verdict;
  run_->Terminate(is_signalled);
  own_.state().set_may_resume(verdict == Next::kStartAfresh);
  (void)own_.Commit();
}

// If the allocation is longer than the rest of the total, Slurm is still to end
// the job, so that it is a TIMEOUT.
void Runner::EnforceTotal() {
  const Nanos left = job_.end ? *job_.end - clock_.Real() : Nanos::max();
  if (left < 60s || clock_.Monotonic() - reviewed_at_ < 30s) {
    return;
  }
  reviewed_at_ = clock_.Monotonic();
  const Nanos elapsed =
      job_.end ? std::chrono::seconds(job_.time_limit) - left : 0s;
  if (slurm_.SetTimeLimit(job_, static_cast<unsigned>(std::max<std::int64_t>(
                                    elapsed / 1min, 1)))) {
    job_.end = clock_.Real();
  } else {
    TellInLog("the job has reached its time limit");
    Terminate(Next::kTimeOut, false);
  }
}

// ---- after the script -------------------------------------------------------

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

int Runner::ConcludeWithResult(const RunEnd& end) {
  const EndPlan plan = Plan(false);
  const bool would_move =
      plan.next == Next::kRequeue || plan.next == Next::kResubmit;
  const bool is_cut_short =
      job_.state == slurm::JobView::State::kEnding || signalled_at_;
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
  if (is_unfit && plan.next == Next::kRequeue) {
    own_.AddMessage(
        fmt::format("cannot run on {}: {}", HostName(), end.reason));
    if (own_.state().penalty() >= kMaxPenalty) {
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
    own_.task().clear_save_failure();
    NoteLogSizes(own_);
    tasks::ForgetSubmissions(own_.directory());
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
          TellInLog("Slurm cannot requeue this job, so it goes on as job " +
                    *id);
        } else {
          TellInLog(fmt::format(
              "the job is saved, but Slurm neither requeues it nor accepts a "
              "new one from here ({}); `ssictl status` submits it",
              id.error().message));
        }
        return W_EXITCODE(kUnfinishedStatus, 0);
      case Next::kRequeue:
      case Next::kRevive:
        std::this_thread::sleep_for(std::chrono::seconds(std::min(tries++, 2)));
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
  const Nanos longest = std::chrono::seconds(own_.job().slurm().allocation());
  if (GetState(own_.task()) == TaskState::kRunning) {
    PutState(own_.task(), TaskState::kWaiting);
  }
  (void)own_.Commit();
  if (kind_ == RunKind::kPlain || own_.IsSuperseded()) {
    return;
  }
  if (own_.job().has_time() && longest > 0s) {
    const Nanos wanted =
        std::clamp<Nanos>(TimeLeft(), 1s, longest) +
        (used_ > 0s ? InNanos(own_.state().move_seconds()) : 0s);
    const auto minutes = static_cast<unsigned>(
        std::chrono::ceil<std::chrono::minutes>(std::min(wanted, longest))
            .count());
    if (60 * minutes != job_.time_limit) {
      (void)slurm_.SetTimeLimit(job_, minutes);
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
  if (state == TaskState::kCancelled) {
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
  if (!cause.empty() && verdict_.value_or(Next::kGoOn) == Next::kGoOn) {
    TellInLog(cause);
  }
  AddEvent("ended");
  if (const Status recorded = own_.Commit(); !recorded) {
    TellInLog("the result is not recorded: " + recorded.error().message);
  }
  return wait_status;
}

Result<int> ClaimAndRun(int generation, std::vector<std::string> directories) {
  SSI_ASSIGN(JobRecord record, JobRecord::Open(std::move(directories)));
  SSI_ASSIGN(const auto own, OwnElement::Claim(std::move(record), generation));
  if (own->state().is_delivered()) {
    own->state().set_task(own->task().SerializeAsString());
    PrepareRetry(own->state(), "");
    own->task() = TaskOf(own->state());
  }
  // Slurm runs a finished job again if its node failed just then, and from
  // 24.05 on after a grace time.
  if (HasEnded(own->task())) {
    own->AddMessage(
        "Slurm has started it after its end, so it has only repeated its exit "
        "status");
    (void)own->Commit();
    const bool is_done = GetState(own->task()) == TaskState::kDone;
    return W_EXITCODE(is_done ? 0 : std::max(own->task().exit_status(), 1), 0);
  }
  if (own->IsCancelled()) {
    return W_EXITCODE(128 + SIGTERM, 0);
  }
  SSI_TRY(own->HasScriptRequeued() ? own->StartAfresh() : Status());
  if (const Status opened = AdoptLogs(*own); !opened) {
    PutState(own->task(), TaskState::kFailed);
    own->task().set_cause(ValidUtf8(opened.error().message));
    SSI_TRY(own->Commit());
    return std::unexpected(opened.error());
  }
  return Runner(*own).Run();
}

}  // namespace

int RunJob(int generation, std::vector<std::string> directories) {
  SetTypedCommand(TypedCommand::kSsibatch);
  LogToStderr("ssibatch", LogLevel::kWarning);
  (void)BlockSignals({SIGPIPE, SIGXFSZ});
  const auto wait_status = ClaimAndRun(generation, std::move(directories));
  if (!wait_status) {
    TellInLog(wait_status.error().message);
  }
  return batch::ExitLike(wait_status.value_or(W_EXITCODE(kOwnFailure, 0)));
}

}  // namespace ssi::queue
