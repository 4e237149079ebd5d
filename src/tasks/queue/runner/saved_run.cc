// Runs a script as a direct task. To the executor this is a batch of one line.
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <csignal>
#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "checkpoint/files/local_files.h"
#include "checkpoint/restart/saved_task.h"
#include "fs/shared/same_file.h"
#include "node/allocation/allocation_clock.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"
#include "proto/control_link.h"
#include "slurm/workers/command.h"
#include "tasks/batch/outcome.h"
#include "tasks/home/direct_executor.h"
#include "tasks/home/progress_rules.h"
#include "tasks/job/variables.h"
#include "tasks/queue/runner/job_variables.h"
#include "tasks/queue/runner/private_node.h"
#include "tasks/queue/runner/script_run.h"
#include "tasks/relay/task_relay.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

namespace {

// Any other is the site's or the node's, and the task gets one that is saved.
bool IsTmpdirShared(const Job& job) {
  const std::string path = ValueIn(OwnEnvironment(), "TMPDIR");
  return path == ValueIn({job.environment().begin(), job.environment().end()},
                         "TMPDIR") &&
         !IsInOrBelow(path, "/tmp") && !IsInOrBelow(path, "/var/tmp") &&
         ::access(path.c_str(), W_OK) == 0 &&
         !checkpoint::IsOnOtherLocalDisk(path);
}

class SavedRun final : public ScriptRun, private batch::Executor::Client {
 public:
  SavedRun(Loop& loop, OwnElement& own, ScriptRun::Hooks hooks)
      : loop_(loop),
        own_(own),
        hooks_(std::move(hooks)),
        id_(own.element().position + 1),
        directory_(own.record().CheckpointDirectory(own.index())),
        later_(loop) {}

  Status Start(unsigned time_limit, Nanos total) override {
    tasks::Options options = OptionsOfTask();
    options.timeout = total;
    // The task sees this directory wherever it is.
    SSI_TRY(MakePrivateDir(directory_));
    if (::access(Script().c_str(), F_OK) != 0) {
      SSI_ASSIGN(const std::string script, ReadFile(own_.record().Script()));
      SSI_TRY(WriteFileAtomically(Script(), script, 0700));
    }
    SSI_ASSIGN(node_,
               PrivateNode::Start(own_.job(), options.near[0],
                                  own_.directory() + "/ssid.log", time_limit));
    own_.state().set_runtime_directory(node_->directory());
    own_.state().set_ssictl(ProgramDirectory() + "/ssictl");
    daemon_.emplace(loop_, ControlSocketPaths());
    executor_ = tasks::DirectExecutorFor(std::move(options))(loop_, *this);
    SSI_TRY(executor_->Start());
    AskDaemon();
    return {};
  }

  void Tick() override {
    if (node_->HasExited()) {
      Finish({End::Kind::kLost, 0, "its ssid was killed"});
    }
    AskDaemon();
    Describe();
  }

  [[nodiscard]] bool IsTimeToSave(Nanos left, Nanos length) const override {
    return left <= TimeToEvacuate(length, own_.task().peak_memory(), {},
                                  InNanos(own_.state().move_seconds()) / 2);
  }

  [[nodiscard]] bool HasAdvanced() const override {
    return has_advanced_ &&
           InspectSavedTask(
               tasks::RunDirectory(run_directory()).Checkpoints(id_)) !=
               SavedTask::kVoid;
  }

  void Checkpoint() override {
    tasks::TaskCommand command;
    command.set_checkpoint(true);
    (void)executor_->CommandTask(id_, command);
  }

  void SaveAndStop(bool is_signalled) override {
    tasks::TaskCommand command;
    command.set_save_and_stop("its allocation ends");
    state_ = std::max(state_, State::kStopping);
    // Slurm's SIGCONT follows its SIGTERM, and would thaw the task.
    pause_.Start(is_signalled ? kShutdownSkew : Nanos(0),
                 [this, command] { Stop(command); });
  }

  void Terminate(bool /*is_signalled*/) override {
    tasks::TaskCommand command;
    command.set_terminate(true);
    Stop(command);
  }

  void Kill() override {
    tasks::TaskCommand command;
    command.set_interrupt("its allocation ends");
    Stop(command);
  }

  void PassOn(int signal) override { executor_->SignalTask(id_, signal); }

  // The task's shield would take a plain SIGTERM for Slurm's.
  void Warn(const tasks::RequeueOption& warning) override {
    if (warning.to_shell) {
      PassOn(warning.signal);
      return;
    }
    for (const pid_t pid : WithDescendants({::getpid()})) {
      if (ReadThreadName(HostPid{pid}).value_or("") == "ssi-srun") {
        ::sigqueue(pid, warning.signal, {});
      }
    }
  }

  void Close() override {
    std::error_code ignored;
    if (has_result_) {
      executor_->Close();
      ::unlink(Script().c_str());
    }
    executor_.reset();
    daemon_.reset();
    node_.reset();
    std::filesystem::remove(directory_, ignored);
  }

 private:
  enum class State : std::uint8_t { kOffered, kTaken, kStopping, kOver };

  [[nodiscard]] std::string Script() const {
    return directory_ + "/slurm_script";
  }

  tasks::Options OptionsOfTask() {
    const std::string& mode = own_.state().retry_mode();
    tasks::Options options = TaskOptionsOf(own_.job());
    options.near = {fmt::format("{}-{:04x}",
                                HostName().substr(0, HostName().find('.')),
                                RandomId() >> 48)};
    options.checkpoints.directory = directory_;
    options.from_checkpoint =
        mode == "from-checkpoint" || own_.state().resumes();
    options.start_over |= mode == "start-over";
    options.as_is = mode == "as-is";
    tasks::Submission& submission = *options.submission;
    submission.environment = OwnEnvironment();
    submission.umask = ::umask(0077);
    ::umask(submission.umask);
    submission.programs = own_.record().Programs();
    Words variables =
        VariablesOfScript(submission.environment, own_.state().own_requeues());
    std::ranges::copy(own_.element().OwnVariables(),
                      std::back_inserter(variables));
    if (own_.generation() > 0) {
      std::ranges::copy(own_.element().ArrayVariables(),
                        std::back_inserter(variables));
      for (const char* name : {"SLURM_JOB_ID", "SLURM_JOBID"}) {
        variables.push_back(
            fmt::format("{}={}", name, own_.element().job_id()));
      }
    }
    variables.push_back(
        fmt::format("{}={}", tasks::kRecordVariable, own_.directory()));
    if (own_.job().slurm().came_by_sbatch()) {
      variables.push_back(fmt::format("{}=1", tasks::kSbatchVariable));
    }
    submission.identify = [this, variables](tasks::StartTask& start) {
      start.set_job_id(own_.element().job_id());
      start.set_shares_tmpdir(IsTmpdirShared(own_.job()));
      *start.mutable_logs() = own_.state().logs();
      start.mutable_variables()->Add(variables.begin(), variables.end());
    };
    submission.runner = {[this] { return state_ < State::kStopping; },
                         std::bind_front(&SavedRun::OnEvent, this),
                         hooks_.on_not_saved, hooks_.on_saves_failing};
    return options;
  }

  void AskDaemon() {
    if (std::exchange(is_asking_, true)) {
      return;
    }
    wire::Request request;
    request.mutable_nodes();
    daemon_->Ask(std::move(request),
                 [this](const Result<wire::Response>& answer) {
                   is_asking_ = false;
                   if (answer && executor_) {
                     executor_->OnNodes(answer->nodes());
                   }
                 });
  }

  void Describe() {
    accounting::Task now;
    now.set_key(static_cast<std::uint32_t>(id_));
    now.set_line(now.key());
    if (state_ != State::kOffered) {
      executor_->DescribeTask(now);
    }
    accounting::Task& task = own_.task();
    task.set_number(now.number());
    task.set_cpu_seconds(std::max(task.cpu_seconds(), now.cpu_seconds()));
    task.set_peak_memory(std::max(task.peak_memory(), now.peak_memory()));
  }

  void Stop(const tasks::TaskCommand& command) {
    state_ = std::max(state_, State::kStopping);
    if (!executor_->CommandTask(id_, command)) {
      Finish({End::Kind::kLost, 0, "it had not begun"});
    }
  }

  void OnEvent(const tasks::TaskEvent& event) {
    using tasks::TaskEvent;
    if (event.kind() == TaskEvent::RUNNING) {
      Describe();
      hooks_.on_running(event.has_started_over() ||
                        (event.is_from_zero() && event.earlier_runs() > 0));
    } else if (event.kind() == TaskEvent::CHECKPOINTED) {
      has_advanced_ = true;
      own_.state().set_move_seconds(std::max(
          own_.state().move_seconds(), InSeconds(Nanos(event.move_time()))));
      hooks_.on_checkpoint();
    } else if (event.kind() == TaskEvent::SAVED) {
      has_advanced_ = tasks::HasAdvanced(event);
      own_.state().set_move_seconds(InSeconds(Nanos(event.move_time())));
      Finish({End::Kind::kSaved});
    } else if (event.kind() == TaskEvent::UNFIT &&
               event.obstacle() == TaskEvent::NODE) {
      Finish({End::Kind::kUnfit, 0, event.text()});
    } else if (event.kind() == TaskEvent::INTERRUPTED &&
               state_ == State::kStopping) {
      Finish({End::Kind::kLost, event.wait_status(), event.text()});
    }
  }

  // The executor is in the middle of its work.
  void Finish(End end) {
    if (std::exchange(state_, State::kOver) != State::kOver) {
      pause_.Stop();
      end_ = std::move(end);
      later_.Call([this] { hooks_.on_end(end_); });
    }
  }

  // ---- batch::Executor::Client

  [[nodiscard]] std::size_t Startable() const override {
    return state_ == State::kOffered ? 1 : 0;
  }

  std::optional<batch::Task> Take() override {
    return Reclaim(id_, own_.state().attempt());
  }

  std::optional<batch::Task> Reclaim(std::uint64_t id,
                                     std::uint32_t attempt) override {
    if (state_ != State::kOffered || id != id_ ||
        attempt != own_.state().attempt()) {
      return std::nullopt;
    }
    state_ = State::kTaken;
    const Element element = own_.element();
    return batch::Task{id, attempt, id, element.Line(Script()),
                       "job " + element.name().Text()};
  }

  void PutBack(std::uint64_t /*id*/) override {
    state_ = state_ == State::kTaken ? State::kOffered : state_;
  }

  [[nodiscard]] bool WillRetry(
      std::uint64_t /*id*/,
      const batch::TaskResult& /*result*/) const override {
    return false;
  }

  void OnEnded(std::uint64_t /*id*/, batch::TaskResult result) override {
    Describe();
    has_result_ = true;
    const bool has_failed =
        result.outcome == batch::TaskResult::Outcome::kError;
    // Only the shell writes there, if it cannot open a log.
    const std::string said = workers::QuoteOutput(result.output[1].tail);
    const End end{has_failed ? End::Kind::kFailed : End::Kind::kExited,
                  result.wait_status,
                  result.error.empty() ? said : result.error};
    // A result overrides the event that has led to it.
    if (state_ == State::kOver) {
      end_ = end;
    }
    Finish(end);
  }

  void Say(const std::string& text) override { own_.AddMessage(text); }
  void OnFailure(const Error& error) override {
    Finish(
        {IsStorageUnwritable(error) ? End::Kind::kLost : End::Kind::kNotStarted,
         0, error.message});
  }
  void Conclude(int /*status*/, const std::string& text) override {
    Finish({End::Kind::kNotStarted, 0, text});
  }
  void OnIdle() override {}

  [[nodiscard]] const std::string& run_directory() const override {
    return own_.state().run_directory();
  }

  Status SetRunDirectory(const std::string& path) override {
    own_.state().set_run_directory(path);
    return own_.Commit();
  }

  [[nodiscard]] batch::CheckpointState CheckpointStateOf(
      std::uint64_t /*id*/) const override {
    return static_cast<batch::CheckpointState>(own_.state().checkpoint_state());
  }

  void SetCheckpointState(std::uint64_t /*id*/,
                          batch::CheckpointState state) override {
    own_.state().set_checkpoint_state(std::to_underlying(state));
  }

  void RemoveWhenRecorded(const std::string& path) override {
    std::error_code ignored;
    if (!has_result_) {
      std::filesystem::remove(path, ignored);
    }
  }

  Loop& loop_;
  OwnElement& own_;
  ScriptRun::Hooks hooks_;
  std::uint64_t id_;
  std::string directory_;
  State state_ = State::kOffered;
  End end_;
  bool has_result_ = false;
  bool has_advanced_ = false;
  bool is_asking_ = false;
  Later later_;
  Timer pause_{loop_};
  std::unique_ptr<PrivateNode> node_;
  std::optional<proto::ControlLink> daemon_;
  std::unique_ptr<batch::Executor> executor_;
};

}  // namespace

std::unique_ptr<ScriptRun> MakeSavedRun(Loop& loop, OwnElement& own,
                                        ScriptRun::Hooks hooks) {
  return std::make_unique<SavedRun>(loop, own, std::move(hooks));
}

}  // namespace ssi::queue
