// Runs a script under a relay, so that ssi can save it.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "base/paths.h"
#include "base/this_machine.h"
#include "node/allocation/allocation_clock.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"
#include "tasks/job/variables.h"
#include "tasks/messages.h"
#include "tasks/runs/debug_sessions.h"
#include "tasks/runs/oom_watch.h"
#include "tasks/runs/reap_children.h"
#include "tasks/runs/resume_tries.h"
#include "tasks/runs/saved_run.h"
#include "tasks/runs/space_forecast.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/runner/job_server.h"
#include "tasks/submitted/runner/lease_guard.h"
#include "tasks/submitted/runner/saved_state.h"
#include "tasks/submitted/runner/script_run.h"
#include "tasks/submitted/runner/signal_witness.h"
#include "tasks/submitted/runner/task_spec.h"

namespace ssi::queue {

namespace {

using namespace std::chrono_literals;
using tasks::TaskEvent;

Status CheckNodeCanSave(const Job& job) {
  static const Status support = [&job] {
    for (const std::string& criu :
         {job.slurm().programs().criu_copy(), job.slurm().programs().criu()}) {
      if (::access(criu.c_str(), X_OK) == 0) {
        ::setenv("SSI_CRIU", criu.c_str(), 1);
      }
    }
    return TaskRelay::CheckSupport();
  }();
  return support ? Status()
                 : Fail(ErrorCode::kUnsupported, "{}", support.error().message);
}

class SavedScript final : public ScriptRun {
 public:
  SavedScript(Loop& loop, OwnElement& own, Hooks hooks)
      : loop_(loop),
        own_(own),
        hooks_(std::move(hooks)),
        server_(loop, {std::bind_front(&SavedScript::CheckpointFor, this),
                       std::bind_front(&SavedScript::PassOn, this),
                       std::bind_front(&SavedScript::Debug, this)}) {}

  Status Start(unsigned time_limit, Nanos total) override {
    SSI_TRY(CheckNodeCanSave(own_.job()));
    if (::chdir(own_.job().directory().c_str()) != 0) {
      return FailErrno(errno, "enter {}", own_.job().directory());
    }
    SSI_TRY(saved_.Open());
    SSI_TRY(server_.Start());
    SSI_ASSIGN(spec_, PrepareTask(own_, saved_.Script(), total));
    spec_.checkpoints.longest_interval =
        tasks::LongestInterval(std::chrono::seconds(time_limit));
    fits_allocation_ =
        time_limit == 0 ||
        (total > 0s && total <= std::chrono::seconds(time_limit));
    has_steps_ = spec_.named_paths.contains("srun");
    spec_.hold = guard_.is_holding();
    // Checkpoints expect pipes, but the script has its logs instead.
    SSI_ASSIGN(null_, Open("/dev/null", O_RDONLY));
    for (Pipe& pipe : pipes_) {
      SSI_ASSIGN(pipe, MakePipe());
      SSI_TRY(SetNonBlocking(pipe.out.get(), true));
    }
    spec_.streams = {null_.get(), pipes_[0].in.get(), pipes_[1].in.get()};
    own_.state().set_runtime_directory(server_.directory());
    own_.state().set_ssictl(ProgramDirectory() + "/ssictl");
    own_.task().set_number(JobServer::kNumber);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    LaunchUnless(saved_.PrepareStart());
    return {};
  }

  void Tick() override {
    for (const tasks::ReapedChild& child : tasks::ReapChildren(false)) {
      if (run_ && child.pid == run_->relay().child()) {
        NoteUsage({child.cpu_seconds, child.peak_memory});
        run_->relay().OnChildExited(child.wait_status);
      } else {
        debuggers_.OnChildExited(child.pid, child.wait_status);
      }
    }
    if (phase_ == Phase::kRefused) {
      RetryIfDue();
    } else if (phase_ == Phase::kRunning && Age() >= looked_at_ + 900ms) {
      Look();
    }
  }

  [[nodiscard]] bool IsTimeToSave(Nanos left, Nanos length) const override {
    return left <= TimeToEvacuate(length, own_.task().peak_memory(), {},
                                  InNanos(own_.state().move_seconds()) / 2);
  }

  [[nodiscard]] bool HasAdvanced() const override {
    return has_advanced_ && saved_.Inspect() != SavedTask::kVoid;
  }

  [[nodiscard]] bool HasOwnSteps() const override { return has_steps_; }

  void Checkpoint() override {
    CheckpointFor([this](const auto& taken) {
      if (!taken) {
        OnNotSaved(taken.error().message);
      }
    });
  }

  void SaveAndStop(bool is_signalled) override {
    if (!Order(Stop::kSave)) {
      return;
    }
    debuggers_.Terminate();
    // Slurm's SIGCONT follows its SIGTERM, and would thaw the task.
    pause_.Start(is_signalled ? kShutdownSkew : 0s, [this] {
      run_->SaveAndStop([this](const Error& error) {
        stop_ = stop_ == Stop::kSave ? Stop::kNone : stop_;
        OnNotSaved(error.message);
      });
    });
  }

  void Terminate(bool /*is_signalled*/) override {
    if (!Order(Stop::kTerminate)) {
      return;
    }
    if (phase_ == Phase::kStarting) {
      run_->relay().Kill();
      return;
    }
    for (const pid_t pid : run_->relay().Processes()) {
      tasks::SavedRun::Signal(pid, SIGTERM);
      tasks::SavedRun::Signal(pid, SIGCONT);
    }
  }

  void Kill() override {
    if (Order(Stop::kKill)) {
      run_->relay().Kill();
    }
  }

  void PassOn(int signal) override {
    if (const auto processes = Processes(); !processes.empty()) {
      tasks::SavedRun::Signal(processes.front(), signal);
    }
  }

  void Warn(const tasks::RequeueOption& warning) override {
    if (warning.to_shell) {
      PassOn(warning.signal);
      return;
    }
    // srun passes these on, and would die of others.
    constexpr std::array kPassedOn = {SIGHUP,  SIGINT,  SIGQUIT,
                                      SIGTERM, SIGUSR1, SIGUSR2};
    for (const pid_t srun : Steps()) {
      for (const pid_t pid : std::ranges::contains(kPassedOn, warning.signal)
                                 ? std::vector{srun}
                                 : ChildrenOf(srun)) {
        tasks::SavedRun::Signal(pid, warning.signal);
      }
    }
  }

  void Close() override {
    guard_.Stop();
    run_.reset();
    if (result_ && own_.Renew()) {
      saved_.OnEnded(*result_);
      (void)own_.Commit();
    }
  }

 private:
  enum class Phase : std::uint8_t {
    kStarting,  // or being restored
    kRunning,
    kRefused,  // it cannot resume now, and is tried again
    kPaused,   // between two starts, or before its result counts
    kOver,
  };
  // A later one overrides an earlier one.
  enum class Stop : std::uint8_t { kNone, kSave, kKill, kTerminate };

  // Without a checkpoint in between.
  static constexpr unsigned kMaxLosses = 5;

  [[nodiscard]] Nanos Age() const { return SystemClock().Monotonic() - began_; }
  [[nodiscard]] bool IsRehearsal() const { return own_.job().rehearsal() > 0; }
  [[nodiscard]] bool HasProcesses() const { return phase_ <= Phase::kRunning; }
  [[nodiscard]] std::vector<pid_t> Processes() const {
    return phase_ == Phase::kRunning ? run_->relay().Processes()
                                     : std::vector<pid_t>();
  }

  [[nodiscard]] std::vector<pid_t> Steps() const {
    std::vector<pid_t> steps = Processes();
    std::erase_if(steps, [](pid_t pid) {
      return ReadThreadName(HostPid{pid}).value_or("") != "ssi-srun";
    });
    return steps;
  }

  // Returns whether there are processes to stop.
  bool Order(Stop stop) {
    stop_ = std::max(stop_, stop);
    if (HasProcesses()) {
      pause_.Stop();
    } else if (!verdict_.running()) {
      Finish({End::Kind::kLost, 0, "it had not begun"});
    }
    return HasProcesses();
  }

  // ---- starting

  void LaunchUnless(const std::string& refusal) {
    if (!refusal.empty()) {
      Conclude(TaskEvent::FAILED, {End::Kind::kFailed, 0, refusal});
      return;
    }
    guard_.Stop();
    run_.reset();
    saved_.Describe(spec_);
    spec_.resume_notice = ResumeNotice(own_);
    history_ = {};
    began_ = SystemClock().Monotonic();
    looked_at_ = {};
    earlier_cpu_seconds_ = own_.task().cpu_seconds();
    (void)own_.record().JoinCommonPrograms();  // or else it has its own copies
    auto run = tasks::SavedRun::Start(loop_, spec_, RelayHooks(), history_,
                                      [this] { return Age(); });
    if (!run) {
      OnLost(run.error().message);
      return;
    }
    run_ = *std::move(run);
    phase_ = Phase::kStarting;
    guard_.Start(run_->relay().child());
  }

  TaskRelay::Hooks RelayHooks() {
    TaskRelay::Hooks hooks;
    hooks.on_started = [this](const TaskRelay::StreamOffsets& /*offsets*/) {
      phase_ = Phase::kRunning;
      const TaskRelay& relay = run_->relay();
      const bool has_resumed =
          !relay.HasCheckpointZero() && !relay.HasStartedOver();
      own_.state().set_untold(
          has_resumed && !relay.HasToldOfResume() ? spec_.resume_notice : "");
      hooks_.on_running(saved_.OnStarted(relay));
    };
    hooks.settle_streams = std::bind_front(&SavedScript::AllowSave, this);
    hooks.on_checkpoint = [this](unsigned /*number*/) {
      OnCheckpoint();
    };
    hooks.on_checkpoint_failed =
        std::bind_front(&SavedScript::OnSaveFailed, this);
    hooks.on_unsavable = [this](const std::string& text) {
      saved_.Warn(text);
      saved_.Say(tasks::AdviceToSaveItself());
    };
    hooks.on_notice = std::bind_front(&SavedState::Warn, &saved_);
    hooks.on_ended = std::bind_front(&SavedScript::OnEnded, this);
    return hooks;
  }

  // ---- while it runs

  void Look() {
    constexpr unsigned kLooksPerMeasurement = 3;
    looked_at_ = Age();
    oom_.Sample();
    if (looks_++ % kLooksPerMeasurement == 0) {
      NoteUsage(run_->Usage());
      has_steps_ = has_steps_ || !Steps().empty();
    }
    if (!witness_ && !run_->relay().IsShielded() && !hooks_.is_signalled()) {
      (void)witness_.emplace().Start();
    }
    if (own_.job().reconnects() &&
        !std::exchange(spec_.checkpoints.reconnects, true)) {
      run_->relay().AllowReconnects();  // by `ssictl update`
      run_->CheckpointInTurn();
    }
    if (stop_ == Stop::kNone && !IsTooYoungToSave() && !IsRehearsal()) {
      run_->CheckpointIfDue({});
    }
  }

  // Such a job needs a checkpoint only after a crash, and saving it would cost
  // more than repeating so little work that seldom.
  [[nodiscard]] bool IsTooYoungToSave() const {
    return fits_allocation_ && run_->relay().HasCheckpointZero() &&
           Age() < 2min;
  }

  void NoteUsage(const tasks::ProcessUsage& usage) {
    accounting::Task& task = own_.task();
    task.set_cpu_seconds(
        std::max(task.cpu_seconds(), earlier_cpu_seconds_ + usage.cpu_seconds));
    task.set_peak_memory(std::max(task.peak_memory(), usage.memory));
  }

  // Neither its state nor its exit status is to be trusted then. Depending on
  // the site, Slurm signals all processes or only this one.
  bool HasSeenSigterm(int wait_status) {
    has_seen_sigterm_ =
        has_seen_sigterm_ ||
        (hooks_.is_signalled() && run_->IsExposedToSigterm(wait_status) &&
         (!witness_ || witness_->HasHeard(SIGTERM)));
    return has_seen_sigterm_;
  }

  Result<TaskRelay::StreamOffsets> AllowSave() {
    if (stop_ <= Stop::kSave && HasSeenSigterm(0)) {
      Kill();
    }
    if (stop_ > Stop::kSave ||
        (hooks_.is_signalled() && run_->relay().HasPendingSigterm())) {
      return Fail(ErrorCode::kGone, "it has been asked to terminate");
    }
    SSI_TRY(own_.Renew());
    NoteUsage(run_->Usage());
    return TaskRelay::StreamOffsets();
  }

  void CheckpointFor(JobServer::OnCheckpoint done) {
    if (!HasProcesses()) {
      done(Fail(ErrorCode::kRetry, "no checkpoint: the job does not run"));
      return;
    }
    run_->relay().Checkpoint(
        [this, done = std::move(done)](const Result<unsigned>& number) {
          if (!number) {
            done(std::unexpected(number.error().WithContext("no checkpoint")));
            return;
          }
          wire::CheckpointResponse taken;
          taken.set_folder(spec_.checkpoints.directory);
          taken.set_number(*number);
          taken.set_stood_still(InSeconds(run_->relay().cost().pause));
          done(taken);
        });
  }

  Result<tasks::DebugAnswer> Debug(const tasks::DebugQuery& query) {
    return debuggers_.Serve(
        query, Processes(),
        query.is_exec() ? spec_.environment : own_.environment());
  }

  [[nodiscard]] TaskEvent Progress() const {
    TaskEvent event;
    history_.Describe(Age(), event);
    return event;
  }

  void OnCheckpoint() {
    has_advanced_ = true;
    losses_ = 0;
    failures_ = {};
    tries_.OnProgress();
    saved_.OnCheckpoint();
    own_.state().set_move_seconds(std::max(
        own_.state().move_seconds(), InSeconds(Nanos(Progress().move_time()))));
    if (const std::string news = space_.OnImage(saved_.id(), 1);
        !news.empty()) {
      saved_.Say(news);
    }
    hooks_.on_checkpoint();
  }

  void OnSaveFailed(const std::string& reason) {
    if (failures_.HaveLasted(SystemClock().Monotonic())) {
      hooks_.on_saves_failing(reason);
    }
  }

  void OnNotSaved(const std::string& reason) {
    saved_.Warn(fmt::format("not saved on {}: {}", HostName(), reason));
    saved_.Say(tasks::AdviceToSaveItself());
    OnSaveFailed(reason);
    hooks_.on_not_saved(reason);
  }

  // ---- its end

  void OnEnded(const TaskRelay::End& end) {
    using Kind = TaskRelay::End::Kind;
    phase_ = Phase::kPaused;
    pause_.Stop();
    if (stop_ == Stop::kTerminate) {
      OnResult(TaskEvent::TIMED_OUT, end.wait_status);
    } else if (end.kind == Kind::kSaved) {
      has_advanced_ = tasks::HasAdvanced(Progress());
      own_.state().set_move_seconds(InSeconds(Nanos(Progress().move_time())));
      Finish({End::Kind::kSaved});
    } else if (end.kind == Kind::kUnfit) {
      OnRefused(tasks::ObstacleOf(end.verdict), end.reason);
    } else if (end.kind == Kind::kError) {
      OnLost(end.reason);
    } else if (stop_ == Stop::kKill) {
      OnLost("its allocation ends");
    } else {
      // Slurm signals one process after another.
      verdict_.Start(
          run_->IsExposedToSigterm(end.wait_status) ? kShutdownSkew : 0s,
          [this, status = end.wait_status] { OnExited(status); });
    }
  }

  void OnExited(int wait_status) {
    if (stop_ != Stop::kTerminate && HasSeenSigterm(wait_status)) {
      stop_ = Stop::kKill;
      OnLost("its node is shutting down");
    } else {
      OnResult(TaskEvent::EXITED, wait_status);
    }
  }

  void OnResult(TaskEvent::Kind kind, int wait_status) {
    const auto notices =
        IsRehearsal() ? std::vector<std::string>() : run_->relay().LeaveFiles();
    if (!notices) {
      Conclude(TaskEvent::FAILED,
               {End::Kind::kFailed, 0, notices.error().message});
      return;
    }
    for (const std::string& notice : *notices) {
      saved_.Warn(notice);
    }
    // The command writes there only if it cannot open its logs.
    std::string reason(PIPE_BUF, '\0');
    const ssize_t size = ::read(pipes_[1].out.get(), reason.data(), PIPE_BUF);
    reason.resize(static_cast<std::size_t>(std::max<ssize_t>(size - 1, 0)));
    if (tasks::DiedOf(wait_status, SIGKILL) && oom_.HasRecentKill()) {
      reason = tasks::DescribeOomKill(
          own_.task().peak_memory(), tasks::MemoryIn(own_.environment()) << 20);
    }
    Conclude(kind, {End::Kind::kExited, wait_status, reason});
  }

  void OnLost(const std::string& reason) {
    phase_ = Phase::kPaused;
    const std::string refusal = saved_.OnInterrupted(HostName(), reason);
    if (stop_ != Stop::kNone) {
      Finish({End::Kind::kLost, 0, reason});
    } else if (++losses_ == kMaxLosses) {
      LaunchUnless(fmt::format("interrupted {} times without being saved ({})",
                               losses_, reason));
    } else {
      pause_.Start(1s, [this, refusal] { LaunchUnless(refusal); });
    }
  }

  void OnRefused(TaskEvent::Obstacle obstacle, const std::string& reason) {
    saved_.Warn(fmt::format("cannot resume on {}: {}", HostName(), reason));
    tries_.OnRefused(obstacle, reason);
    tries_.Exclude(HostName(), reason);
    if (obstacle == TaskEvent::NODE) {
      Finish({End::Kind::kUnfit, 0, reason});
    } else if (stop_ != Stop::kNone) {
      Finish({End::Kind::kLost, 0, reason});
    } else if (!tries_.AreUsedUp(/*neighbours_run=*/false)) {
      phase_ = Phase::kRefused;
    } else {
      pause_.Start(0s, [this] {
        LaunchUnless(saved_.StartOver() ? ""
                                        : tries_.WhyNotResumed(HostName()));
      });
    }
  }

  void RetryIfDue() {
    tries_.Wait(SystemClock().Monotonic());
    if (tries_.nodes().empty()) {
      LaunchUnless("");
    }
  }

  void Conclude(TaskEvent::Kind kind, End end) {
    result_.emplace().set_kind(kind);
    result_->set_wait_status(end.wait_status);
    Finish(std::move(end));
  }

  void Finish(End end) {
    if (std::exchange(phase_, Phase::kOver) != Phase::kOver) {
      pause_.Start(0s, [this, end = std::move(end)] { hooks_.on_end(end); });
    }
  }

  Loop& loop_;
  OwnElement& own_;
  Hooks hooks_;
  SavedState saved_{own_};
  JobServer server_;
  TaskRelay::Spec spec_;
  UniqueFd null_;
  std::array<Pipe, 2> pipes_;
  LeaseGuard guard_{own_.lease()};
  tasks::DebugSessions debuggers_{loop_};
  tasks::OomWatch oom_;
  tasks::SpaceForecast space_{saved_.run(), spec_.checkpoints,
                              own_.record().Programs()};
  // Only for a script that takes its signals past the shield.
  std::optional<SignalWitness> witness_;

  Phase phase_ = Phase::kPaused;
  Stop stop_ = Stop::kNone;
  tasks::ResumeTries tries_;
  tasks::SaveFailures failures_;
  unsigned losses_ = 0;
  bool has_advanced_ = false;
  bool has_steps_ = false;
  bool fits_allocation_ = false;
  bool has_seen_sigterm_ = false;
  std::optional<TaskEvent> result_;

  // Of the current start.
  tasks::SaveHistory history_;
  std::unique_ptr<tasks::SavedRun> run_;
  Nanos began_{};
  Nanos looked_at_{};  // as an age
  unsigned looks_ = 0;
  double earlier_cpu_seconds_ = 0;

  Timer pause_{loop_};
  Timer verdict_{loop_};  // runs while its exit status may yet be void
};

}  // namespace

std::string WhyNotSavedHere(OwnElement& own) {
  const Status support = CheckNodeCanSave(own.job());
  return !support && SavedState(own).DiscardIfWorthless()
             ? support.error().message
             : "";
}

std::unique_ptr<ScriptRun> MakeSavedScript(Loop& loop, OwnElement& own,
                                           ScriptRun::Hooks hooks) {
  return std::make_unique<SavedScript>(loop, own, std::move(hooks));
}

}  // namespace ssi::queue
