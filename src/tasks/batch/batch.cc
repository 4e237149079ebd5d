#include "tasks/batch/batch.h"

#include <signal.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/exit_status.h"
#include "base/fd_reserve.h"
#include "base/loop.h"
#include "base/routine_timer.h"
#include "tasks/batch/ledger.h"
#include "tasks/batch/line_source.h"
#include "tasks/batch/local_executor.h"
#include "tasks/batch/outcome.h"
#include "tasks/batch/output_collector.h"
#include "tasks/batch/progress.h"
#include "tasks/batch/recorder.h"
#include "tasks/batch/user_signals.h"

namespace ssi::batch {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMaxFailureCount = 100;
constexpr Nanos kTick = 500ms;
// Time that a job gets to save its state and exit before it is killed.
constexpr Nanos kKillTimeout = 30s;

// Connects the input, the executor, the output and the ledger.
//
// Owner:   Run().
// Threads: event loop thread only.
class Batch final : public Executor::Client {
 public:
  Batch(Loop& loop, const Options& options, const Caller& caller);
  // Returns the wait status for this process.
  int RunToEnd();

  [[nodiscard]] std::size_t Startable() const override;
  std::optional<Task> Take() override;
  std::optional<Task> Reclaim(std::uint64_t id, std::uint32_t attempt) override;
  void PutBack(std::uint64_t id) override;
  [[nodiscard]] bool WillRetry(std::uint64_t id,
                               const TaskResult& result) const override {
    return ledger_.WillRetry(id, result);
  }
  void OnEnded(std::uint64_t id, TaskResult result) override;
  std::optional<std::uint64_t> CancelLine(std::uint64_t serial) override {
    Rouse(loop_);
    AdvanceSoon();
    return queue_.Cancel(serial);
  }
  void Say(const std::string& text) override {
    progress_.line().Say("ssirun: " + text);
  }
  void OnFailure(const Error& error) override {
    Conclude(kOwnFailure, error.message);
  }
  void Conclude(int status, const std::string& text) override;
  void OnIdle() override { AdvanceSoon(); }
  [[nodiscard]] const std::string& run_directory() const override {
    return ledger_.run_directory();
  }
  Status SetRunDirectory(const std::string& path) override {
    ledger_.SetRunDirectory(path);
    return {};
  }
  [[nodiscard]] CheckpointState CheckpointStateOf(
      std::uint64_t id) const override {
    return ledger_.checkpoints().Of(id);
  }
  void SetCheckpointState(std::uint64_t id, CheckpointState state) override {
    ledger_.SetCheckpointState(id, state);
  }
  void RemoveWhenRecorded(const std::string& path) override {
    obsolete_.push_back(path);
  }

 private:
  [[nodiscard]] bool single() const { return !options_.command.empty(); }
  [[nodiscard]] bool recovering() const {
    return recovery_ && active_ == recovery_.get();
  }
  OutputCollector::Hooks OutputHooks();
  UserSignals::Hooks SignalHooks();
  Status Open();
  void ChooseExecutor();
  std::optional<Task> Recorded(std::optional<Task> task);
  void Tick();
  void PollNodes();
  void AdvanceSoon();
  void Advance();
  void Report(Task task, TaskResult result);
  void OnPrinted(const Task& task, TaskResult& result, const JobOutput& output);
  void NoteFailure(const std::string& text);
  void Abort(int signal);
  void Stop(int signal);
  void Cancel(int signal);
  int Finish();

  Loop& loop_;
  const Options& options_;
  Queue queue_;
  Ledger ledger_;
  Progress progress_;
  Recorder recorder_{options_, queue_};
  OutputCollector output_;
  UserSignals signals_;
  std::unique_ptr<LineSource> source_;
  std::vector<std::string> obsolete_;  // until all results are printed
  Later later_;
  RoutineTimer tick_;
  Timer retry_timer_;
  Timer kill_timer_;
  bool advance_pending_ = false;
  int stopped_by_ = 0;                  // the signal that aborted the batch
  std::size_t failures_to_record_ = 0;  // their output is being printed
  std::string failure_;                 // why the batch itself has stopped
  int own_status_ = kOwnFailure;        // if it has
  std::optional<int> command_status_;   // of a single command
  Executor* active_ = nullptr;          // the one that has started last
  NodeObserver observer_ = [](const auto& /*nodes*/) {
  };
  std::unique_ptr<Executor> recovery_;
  std::unique_ptr<Executor> executor_;
};

Batch::Batch(Loop& loop, const Options& options, const Caller& caller)
    : loop_(loop),
      options_(options),
      ledger_(options, queue_, std::bind_front(&Batch::Say, this),
              std::bind_front(&Batch::NoteFailure, this)),
      progress_(loop, options, queue_, ledger_),
      output_(loop, OutputHooks()),
      later_(loop),
      tick_(loop),
      retry_timer_(loop),
      kill_timer_(loop) {
  if (options.observer) {
    observer_ = options.observer(loop, *this);
  }
  if (!options.executor) {
    executor_ = MakeLocalExecutor(loop, *this, options, caller, output_);
  }
}

OutputCollector::Hooks Batch::OutputHooks() {
  return {[this](bool ends_line) { progress_.line().EraseLine(ends_line); },
          [this] { AdvanceSoon(); },
          [this](int error) {
            if (error != EPIPE) {
              NoteFailure(fmt::format("cannot write the output: {}",
                                      std::strerror(error)));
            }
            Abort(SIGPIPE);
          },
          std::bind_front(&Batch::Say, this),
          [this](std::uint64_t id, std::string_view text) {
            ledger_.OnPrinted(id, text);
          }};
}

UserSignals::Hooks Batch::SignalHooks() {
  return {[this](int signal) {
            ledger_.ExitIfReplaced();
            Rouse(loop_);
            // First, because listing a long queue takes time.
            Cancel(stopped_by_ == 0 ? signal : SIGKILL);
            Stop(signal);
          },
          [this](int signal) {
            progress_.line().EraseLine(true);
            if (active_ != nullptr) {
              active_->Signal(signal);
            }
          },
          [this](int signal) {
            // It would kill the shell of each line.
            if (active_ != nullptr && single()) {
              active_->Signal(signal);
            }
          }};
}

int Batch::RunToEnd() {
  if (auto opened = Open(); !opened) {
    Say(opened.error().message);
    return W_EXITCODE(kOwnFailure, 0);
  }
  // A plain batch must watch the load of the cluster.
  AllowRest(loop_, [this] { return options_.direct && output_.empty(); });
  Tick();
  // It may have been frozen at any point.
  while (loop_.run_one() > 0) {
    ledger_.ExitIfReplaced();
  }
  return Finish();
}

Status Batch::Open() {
  SSI_TRY(signals_.Listen(loop_, SignalHooks()));
  if (single()) {
    return ledger_.OpenForCommand();
  }
  SSI_TRY(ledger_.PrepareTaskFile());
  SSI_ASSIGN(source_, LineSource::Open(loop_, options_.file));
  SSI_TRY(ledger_.OpenForLines(source_->is_file()));
  source_->Begin({[this](const std::string& line) {
                    ledger_.AddLine(line);
                    Rouse(loop_);
                    AdvanceSoon();
                  },
                  [this] {
                    ledger_.EndInput();
                    AdvanceSoon();
                  },
                  std::bind_front(&Batch::OnFailure, this)});
  return {};
}

void Batch::ChooseExecutor() {
  const bool takes_over = active_ == nullptr && !run_directory().empty();
  // Earlier tasks can be reclaimed only when all lines are known.
  if (stopped_by_ != 0 || (takes_over && !queue_.counts().complete) ||
      (active_ != nullptr && !(recovering() && recovery_->Idle()))) {
    return;
  }
  if (options_.executor) {
    executor_ = options_.executor(loop_, *this);
  } else if (takes_over && options_.recovery) {
    recovery_ = options_.recovery(loop_, *this);
  }
  active_ = takes_over && recovery_ ? recovery_.get() : executor_.get();
  if (auto started = active_->Start(); !started) {
    active_ = nullptr;
    OnFailure(started.error());
  }
  PollNodes();
  AdvanceSoon();
}

void Batch::Tick() {
  tick_.Start(kTick, [this] { Tick(); });
  ledger_.ExitIfReplaced();
  if (output_.empty()) {
    for (const std::string& path : std::exchange(obsolete_, {})) {
      ledger_.RemoveLater(path);
    }
  }
  ledger_.Tick();
  if (active_ != nullptr) {
    recorder_.Write(ledger_.counts(), *active_, /*is_final=*/false);
  }
  output_.TryAgain();
  PollNodes();
  AdvanceSoon();
}

void Batch::PollNodes() {
  if (active_ == nullptr || (options_.home && !recovering())) {
    return;
  }
  progress_.AskForNodes([this](const Result<wire::NodesResponse>& nodes) {
    if (active_ != nullptr) {
      active_->OnNodes(nodes);
      if (nodes) {
        progress_.ReportToDaemon(*active_);
        observer_(*nodes);
      }
      AdvanceSoon();
    }
  });
}

// Executors call in from their own methods, and must not be called back there.
void Batch::AdvanceSoon() {
  if (!std::exchange(advance_pending_, true)) {
    later_.Call([this] {
      advance_pending_ = false;
      Advance();
    });
  }
}

void Batch::Advance() {
  ledger_.Flush();
  if (const auto pause = queue_.Wake(SystemClock().Boot())) {
    retry_timer_.Start(*pause, [this] { AdvanceSoon(); });
  }
  ChooseExecutor();
  if (active_ != nullptr) {
    while (auto task = queue_.EndWithdrawn()) {
      TaskResult result;
      result.outcome = TaskResult::Outcome::kCancelledAlone;
      Report(*std::move(task), std::move(result));
    }
    active_->StartMore();
    if (output_.empty()) {
      progress_.Show(*active_);
    }
  }
  const bool over =
      active_ != nullptr ? queue_.Over() && active_->Idle() : stopped_by_ != 0;
  if (over && output_.Over()) {
    loop_.stop();
  }
}

std::size_t Batch::Startable() const {
  const bool halts_soon =
      options_.halt > 0 &&
      queue_.counts().failed + failures_to_record_ >= options_.halt;
  return output_.IsBehind() || recovering() || halts_soon
             ? 0
             : queue_.Startable(options_.limit());
}

std::optional<Task> Batch::Take() {
  ledger_.ExitIfReplaced();
  ledger_.Flush();
  return Recorded(Startable() > 0
                      ? queue_.Start(options_.limit(), SystemClock().Boot())
                      : std::nullopt);
}

std::optional<Task> Batch::Recorded(std::optional<Task> task) {
  if (task) {
    recorder_.OnTaken(*task);
  }
  return task;
}

std::optional<Task> Batch::Reclaim(std::uint64_t id, std::uint32_t attempt) {
  return ledger_.IsFromEarlierRun(id)
             ? Recorded(queue_.Reclaim(id, attempt, SystemClock().Boot()))
             : std::nullopt;
}

// The line is not offered again at once: an executor that cannot start it would
// spin.
void Batch::PutBack(std::uint64_t id) {
  queue_.PutBack(id);
  recorder_.OnPutBack(id);
  if (queue_.given_up() || recovering() || queue_.IsCancelled(id)) {
    AdvanceSoon();
  }
}

void Batch::OnEnded(std::uint64_t id, TaskResult result) {
  ledger_.ExitIfReplaced();
  if (auto task = queue_.End(id, SystemClock().Boot())) {
    Report(*std::move(task), std::move(result));
  }
}

void Batch::Report(Task task, TaskResult result) {
  const std::uint64_t id = task.id;
  const bool retries = ledger_.WillRetry(id, result);
  recorder_.OnEnded(task, result, retries, *active_);
  const std::string message = ledger_.MessageFor(task, result);
  const Output::Job job = output_.Collect(id, result.output);
  const std::size_t failures =
      Succeeded(result) || WasCancelled(result) || retries ? 0 : 1;
  failures_to_record_ += failures;
  job->on_printed = [this, failures, task = std::move(task),
                     result =
                         std::move(result)](const JobOutput& output) mutable {
    failures_to_record_ -= failures;
    OnPrinted(task, result, output);
  };
  output_.Print(job, message);
  AdvanceSoon();
}

void Batch::OnPrinted(const Task& task, TaskResult& result,
                      const JobOutput& output) {
  if (!output.whole && Succeeded(result)) {
    result.outcome = TaskResult::Outcome::kError;
    result.error = "the output could not be read back or printed";
    if (stopped_by_ == 0) {
      Say(ledger_.MessageFor(task, result));
      if (!options_.executor && !recovery_) {
        NoteFailure("cannot read back the output of a job");
      }
    }
  }
  if (single() && !ledger_.WillRetry(task.id, result)) {
    command_status_ = WaitStatusOfCommand(result);
  }
  ledger_.Record(task, result, output.size);
  AdvanceSoon();
}

void Batch::NoteFailure(const std::string& text) {
  if (failure_.empty()) {
    failure_ = text;
  }
}

void Batch::Conclude(int status, const std::string& text) {
  own_status_ = failure_.empty() ? status : kOwnFailure;
  NoteFailure(text);
  Abort(SIGTERM);
}

// Stops for a reason of the batch's own, as if `signal` had arrived.
void Batch::Abort(int signal) {
  if (stopped_by_ == 0) {
    later_.Call([this] { Cancel(SIGTERM); });
    Stop(signal);
  }
}

void Batch::Stop(int signal) {
  if (stopped_by_ != 0) {
    return;
  }
  stopped_by_ = signal;
  if (!single()) {
    source_->Stop();
  }
  if (!single() || !failure_.empty()) {
    kill_timer_.Start(kKillTimeout + options_.time_to_save,
                      [this] { Cancel(SIGKILL); });
  }
  queue_.Complete();
  ledger_.GiveUp();
}

void Batch::Cancel(int signal) {
  if (active_ != nullptr) {
    active_->Cancel(signal);
  }
  AdvanceSoon();
}

int Batch::Finish() {
  if (active_ != nullptr) {
    recorder_.Write(ledger_.counts(), *active_, /*is_final=*/true);
  }
  if (ledger_.Finish() && active_ != nullptr) {
    active_->Close();
    if (recovery_ && !recovering()) {
      recovery_->Close();
    }
  }
  ledger_.Close();
  output_.DetachPipes();
  progress_.ShowSummary();
  if (!failure_.empty()) {
    Say(failure_);
    return W_EXITCODE(own_status_, 0);
  }
  const Counts counts = queue_.counts();
  const auto failed = static_cast<int>(
      std::min(counts.failed + counts.cancelled, kMaxFailureCount + 1));
  return command_status_.value_or(stopped_by_ != 0 ? W_EXITCODE(0, stopped_by_)
                                                   : W_EXITCODE(failed, 0));
}

}  // namespace

int Run(const Options& options) {
  Caller caller;
  ::getrlimit(RLIMIT_NOFILE, &caller.files);
  RaiseFileLimit();  // each job needs a few fds
  // An inherited SIG_IGN would discard the jobs' exit statuses.
  (void)::signal(SIGCHLD, SIG_DFL);
  caller.mask = BlockSignals({SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGTSTP,
                              SIGPIPE, SIGXFSZ, SIGUSR1, SIGUSR2});
  if (!options.command.empty()) {
    BlockSignals({SIGQUIT});
  }
  Loop loop;
  const int wait_status = Batch(loop, options, caller).RunToEnd();
  return ExitLike(wait_status);
}

}  // namespace ssi::batch
