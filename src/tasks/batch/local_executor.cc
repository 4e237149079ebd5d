#include "tasks/batch/local_executor.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <list>

#include "base/cpus.h"
#include "base/files.h"
#include "process/procfs/threads.h"
#include "tasks/batch/ended_output.h"
#include "tasks/batch/line_guard.h"
#include "tasks/batch/line_processes.h"
#include "tasks/batch/line_server.h"
#include "tasks/batch/script.h"
#include "tasks/batch/slots.h"

namespace ssi::batch {

namespace {

std::vector<Candidate> OwnChildren() {
  return ReadCandidates(ChildrenOf(::getpid()));
}

std::size_t CpusPerLine(const Options& options) {
  constexpr std::string_view kPrefix = "--cpus=";
  for (const std::string& word : options.job_options) {
    if (word.starts_with(kPrefix)) {
      return ParseNumber<unsigned>(word.substr(kPrefix.size())).value_or(1U);
    }
  }
  return 1;
}

std::size_t SlotsWithoutDaemon(const Options& options) {
  return std::max<std::size_t>(1, AllowedCpus().size() / CpusPerLine(options));
}

class LocalExecutor final : public Executor {
 public:
  LocalExecutor(Loop& loop, Client& client, const Options& options,
                const Caller& caller, OutputCollector& output)
      : loop_(loop),
        client_(client),
        options_(options),
        caller_(caller),
        output_(output),
        answer_timer_(loop),
        sweep_timer_(loop) {}

  Status Start() override;
  void StartMore() override;
  void Cancel(int signal) override;
  void Signal(int signal) override;
  void OnNodes(const Result<wire::NodesResponse>& nodes) override;
  [[nodiscard]] std::size_t Capacity() const override {
    return options_.fill ? slots_ : options_.most;
  }
  void Describe(wire::BatchStatus& /*status*/) const override {}
  void DescribeTask(std::uint64_t serial, accounting::Task& record) override;
  bool Idle() override { return jobs_.empty(); }
  void Close() override {}

 private:
  enum class Daemon : std::uint8_t { kAwaited, kAssumed, kAbsent };
  struct Job {
    explicit Job(Loop& loop) : timeout(loop) {}
    Task task;  // without its text
    std::uint64_t token = RandomId();
    pid_t leader = 0;  // 0 once it is reaped
    LineProcesses processes{0, ""};
    bool terminating = false;  // it lasts until all its processes are gone
    UniqueFd long_line;        // see ScriptFor()
    Nanos since{};
    Timer timeout;
    TaskResult result;
  };
  using Jobs = std::list<Job>;

  Status StartOne(const Task& task, Job& job);
  void ArmTimeout(Job& job);
  void Terminate(Job& job, int signal, std::optional<Nanos> grace,
                 const std::vector<Candidate>& children);
  tasks::LineAnswer Answer(const tasks::LineRequest& request);
  void CancelAlone(Job& job);
  void Reap();
  void Sweep();
  void SweepSoon();
  Jobs::iterator Report(Jobs::iterator job);

  Loop& loop_;
  Client& client_;
  const Options& options_;
  const Caller& caller_;
  OutputCollector& output_;
  SystemClock clock_;
  std::string shell_ = ShellForLines();
  LineGuard guard_;
  std::unique_ptr<SignalSource> exits_;
  Daemon daemon_ = Daemon::kAwaited;
  std::size_t slots_ = SlotsWithoutDaemon(options_);
  Jobs jobs_;
  Nanos suspended_at_{};
  Timer answer_timer_;
  Timer sweep_timer_;
  EndedOutputQuota ended_output_;
  LineServer server_{loop_, std::bind_front(&LocalExecutor::Answer, this)};
};

Status LocalExecutor::Start() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  SSI_ASSIGN(exits_,
             SignalSource::Make(loop_, {SIGCHLD},
                                [this](const signalfd_siginfo&) { Reap(); }));
  ClearEndedOutput(::getpid());
  if (const Status listens = server_.Listen(); !listens) {
    client_.Say("ssictl cannot reach the lines of this batch: " +
                listens.error().message);
  }
  if (options_.home) {
    daemon_ = Daemon::kAssumed;
    return {};
  }
  // Start anyway if the daemon does not reply.
  answer_timer_.Start(std::chrono::seconds(3), [this] {
    daemon_ = Daemon::kAssumed;
    StartMore();
  });
  return {};
}

void LocalExecutor::OnNodes(const Result<wire::NodesResponse>& nodes) {
  answer_timer_.Stop();
  if (options_.home) {
    return;
  }
  if (nodes) {
    slots_ = SlotsOf(*nodes, options_.on, CpusPerLine(options_));
    daemon_ = Daemon::kAssumed;
  } else if (!options_.on.empty()) {
    if (daemon_ == Daemon::kAwaited) {
      client_.OnFailure(nodes.error());
    }
  } else if (std::exchange(daemon_, Daemon::kAbsent) != Daemon::kAbsent) {
    client_.Say(nodes.error().message + "; the lines run at home");
    slots_ = SlotsWithoutDaemon(options_);
  }
}

void LocalExecutor::StartMore() {
  while (daemon_ != Daemon::kAwaited && jobs_.size() < Capacity()) {
    const auto task = client_.Take();
    if (!task) {
      return;
    }
    const Status started = StartOne(*task, jobs_.emplace_back(loop_));
    if (!started) {
      guard_.Forget(jobs_.back().token);
      jobs_.pop_back();
      output_.Abandon(task->id);
      client_.PutBack(task->id);
      if (jobs_.empty() && output_.empty()) {
        client_.OnFailure(started.error());
      }
      return;  // try again when another job has freed its resources
    }
  }
}

Status LocalExecutor::StartOne(const Task& task, Job& job) {
  std::vector<std::string> arguments;
  // Without a daemon, each ssirun would repeat the warning.
  if (!options_.plain && daemon_ != Daemon::kAbsent) {
    arguments.emplace_back("ssirun");
    arguments.insert(arguments.end(), options_.job_options.begin(),
                     options_.job_options.end());
  }
  SSI_ASSIGN(std::string script, ScriptFor(task.line, job.long_line));
  arguments.insert(arguments.end(), {shell_, "-c", script});
  UniqueFd out;
  UniqueFd error;
  if (options_.group) {
    SSI_TRY(output_.Begin(task.id, out, error));
  }
  job.task = {task.id, task.attempt, task.line_number, "", task.serial};
  job.since = clock_.Monotonic();
  job.result.started_at = clock_.Real();
  const std::string marker = MarkerFor(job.token);
  guard_.Watch(job.token, 0);
  SSI_ASSIGN(job.leader,
             StartJob(arguments, marker, caller_, out.valid() ? out.get() : 1,
                      error.valid() ? error.get() : 2));
  guard_.Watch(job.token, job.leader);
  job.processes = LineProcesses(job.leader, marker);
  ArmTimeout(job);
  return {};
}

void LocalExecutor::ArmTimeout(Job& job) {
  if (options_.timeout == Nanos(0) || job.terminating) {
    return;
  }
  job.timeout.Start(job.since + options_.timeout - clock_.Monotonic(),
                    [this, &job] {
                      job.result.outcome = TaskResult::Outcome::kTimedOut;
                      Terminate(job, SIGTERM, kTimeoutGrace, OwnChildren());
                    });
}

void LocalExecutor::Terminate(Job& job, int signal, std::optional<Nanos> grace,
                              const std::vector<Candidate>& children) {
  job.terminating = true;
  job.timeout.Stop();
  job.processes.Terminate(signal, grace, children);
  SweepSoon();
}

void LocalExecutor::Cancel(int signal) {
  Reap();
  const auto children = OwnChildren();
  for (Job& job : jobs_) {
    if (!job.terminating) {
      job.result.outcome = TaskResult::Outcome::kCancelled;
    }
    Terminate(job, signal, std::nullopt, children);
  }
}

void LocalExecutor::CancelAlone(Job& job) {
  job.result.outcome = TaskResult::Outcome::kCancelledAlone;
  if (!job.terminating) {
    Terminate(job, SIGTERM, kTimeoutGrace, OwnChildren());
  }
}

tasks::LineAnswer LocalExecutor::Answer(const tasks::LineRequest& request) {
  Reap();
  const auto job = std::ranges::find_if(jobs_, [&request](const Job& one) {
    return request.has_leader() ? one.leader == request.leader()
                                : one.task.serial == request.serial();
  });
  const bool runs = job != jobs_.end();
  tasks::LineAnswer answer;
  if (request.query().cancel() &&
      client_.CancelLine(runs ? job->task.serial : request.serial())) {
    if (runs) {
      CancelAlone(*job);
    }
    answer.mutable_output();
  } else if (request.query().has_output() && runs) {
    ended_output_.Watch(job->task.id);
    *answer.mutable_output() =
        output_.Peek(job->task.id, request.query().output());
  } else {
    answer.set_is_gone(true);
  }
  return answer;
}

void LocalExecutor::DescribeTask(std::uint64_t serial,
                                 accounting::Task& record) {
  record.set_id(LineId{::getpid(), serial}.Text());
  for (const Job& job : jobs_) {
    if (job.task.serial == serial) {
      record.set_number(job.leader);
      return;
    }
  }
}

void LocalExecutor::Signal(int signal) {
  const auto children = OwnChildren();
  if (signal == SIGSTOP) {
    suspended_at_ = clock_.Monotonic();
  }
  for (Job& job : jobs_) {
    job.processes.Signal(signal, children);
    if (signal == SIGCONT) {
      job.since += clock_.Monotonic() - suspended_at_;
      ArmTimeout(job);
    }
  }
}

void LocalExecutor::Reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    const auto job = std::ranges::find(jobs_, pid, &Job::leader);
    if (job == jobs_.end()) {
      continue;
    }
    job->leader = 0;
    job->result.wait_status = status;
    job->result.run_time = clock_.Monotonic() - job->since;
    if (job->terminating) {
      continue;
    }
    if (status != 0 && options_.retries > 0) {
      // What it has left behind must not run beside the next attempt.
      Terminate(*job, SIGTERM, kTimeoutGrace, OwnChildren());
    } else {
      Report(job);
    }
  }
}

void LocalExecutor::SweepSoon() {
  if (!sweep_timer_.running()) {
    sweep_timer_.Start(kSweepInterval, [this] { Sweep(); });
  }
}

// A shell's children outlive it when it is killed, and may be saving their
// state.
void LocalExecutor::Sweep() {
  const auto children = OwnChildren();
  for (auto job = jobs_.begin(); job != jobs_.end();) {
    const bool gone =
        job->terminating && !job->processes.Sweep(children) && job->leader == 0;
    job = gone ? Report(job) : std::next(job);
  }
  Reap();
  if (std::ranges::any_of(jobs_, &Job::terminating)) {
    SweepSoon();
  }
}

LocalExecutor::Jobs::iterator LocalExecutor::Report(Jobs::iterator job) {
  guard_.Forget(job->token);
  if (const auto most = ended_output_.Take(job->task, job->result);
      most && options_.group) {
    KeepEndedOutput({::getpid(), job->task.serial},
                    output_.PeekEnd(job->task.id, *most));
  }
  client_.OnEnded(job->task.id, std::move(job->result));
  return jobs_.erase(job);
}

}  // namespace

std::unique_ptr<Executor> MakeLocalExecutor(Loop& loop,
                                            Executor::Client& client,
                                            const Options& options,
                                            const Caller& caller,
                                            OutputCollector& output) {
  return std::make_unique<LocalExecutor>(loop, client, options, caller, output);
}

}  // namespace ssi::batch
