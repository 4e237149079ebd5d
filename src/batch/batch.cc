#include "batch/batch.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <set>

#include "base/clock.h"
#include "base/cpus.h"
#include "base/exit_status.h"
#include "base/fd_reserve.h"
#include "base/loop.h"
#include "base/paths.h"
#include "base/text_format.h"
#include "base/utf8.h"
#include "batch/failed_lines.h"
#include "batch/line_source.h"
#include "batch/output_collector.h"
#include "batch/queue.h"
#include "batch/running_jobs.h"
#include "batch/script.h"
#include "batch/slots.h"
#include "batch/start_job.h"
#include "batch/status_line.h"
#include "proto/control_link.h"

namespace ssi::batch {

namespace {

using namespace std::chrono_literals;

constexpr int kMaxFailureCount = 100;
constexpr std::size_t kMaxLinesListed = 20;  // unrecorded lines to print
constexpr Nanos kTick = 500ms;
constexpr Nanos kAnswerLimit = 3s;
// Time that a job gets to save its state and exit before it is killed.
constexpr Nanos kKillTimeout = 30s;
// Signals within this time count as one request: timeout(1) sends each signal
// both to its child and to the process group.
constexpr Nanos kSignalDebounce = 300ms;

void Complain(const std::string& what) {
  (void)std::fprintf(stderr, "ssirun: %s\n", what.c_str());
}

bool IsIgnored(int signal) {
  struct sigaction action {};
  return ::sigaction(signal, nullptr, &action) == 0 &&
         action.sa_handler == SIG_IGN;
}

[[noreturn]] void DieBy(int signal) {
  (void)::signal(signal, SIG_DFL);
  (void)::raise(signal);
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  ::sigprocmask(SIG_UNBLOCK, &set, nullptr);
  constexpr int kBySignal = 128;
  ::_exit(kBySignal + signal);
}

// Owner:   Run().
// Threads: event loop thread only.
class Batch {
 public:
  Batch(Loop& loop, const Options& options, const Caller& caller);
  Status Start();
  // Returns the exit status. Call after the event loop has stopped.
  int Finish();

 private:
  OutputCollector::Hooks PrintingHooks();
  void OnLine(std::string line);
  void Tick();
  void OnNodes(const Result<wire::Response>& response);
  void ReportProgress();
  [[nodiscard]] std::size_t MaxParallel() const;
  void StartMore();
  Result<pid_t> StartOne(const std::string& line, RunningJob& running);
  void OnSignal(const signalfd_siginfo& info);
  void Reap();
  void ReapEnded();
  void OnEnded(RunningJob running, int wait_status);
  void Keep(const std::string& line);
  void Stop(int signal);
  void GiveUp();
  void Suspend();
  void ShowStatus();
  void StopIfFinished();

  Loop& loop_;
  const Options& options_;
  const Caller& caller_;
  SystemClock clock_;
  Nanos began_;
  std::string shell_ = ShellForLines();
  std::set<int> ignored_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<LineSource> source_;
  FailedLines failed_;
  Queue queue_;
  RunningJobs running_;
  StatusLine status_;
  OutputCollector printing_;
  proto::ControlLink link_;
  Timer tick_;
  Timer kill_timer_;
  bool asked_ = false;      // a request to the daemon is pending
  double began_real_;       // seconds since the epoch
  bool begun_ = false;      // jobs may be started
  bool no_daemon_ = false;  // jobs run without ssi
  std::size_t slots_;
  int stopped_by_ = 0;  // the signal that aborted the batch
  Nanos stopped_at_{};
  std::size_t not_run_ = 0;
  std::size_t not_kept_ = 0;   // lines that failed_ had no room for
  std::size_t unprinted_ = 0;  // successful jobs with lost output
  std::string failure_;        // error of the batch itself
};

Batch::Batch(Loop& loop, const Options& options, const Caller& caller)
    : loop_(loop),
      options_(options),
      caller_(caller),
      began_(clock_.Boot()),
      status_(options.progress ? StatusLine::Shown::kAlways
              : options.group  ? StatusLine::Shown::kOnTerminal
                               : StatusLine::Shown::kNever),
      printing_(loop, PrintingHooks()),
      link_(loop, ControlSocketPaths()),
      tick_(loop),
      kill_timer_(loop),
      began_real_(InSeconds(clock_.Real())),
      slots_(AllowedCpus().size()) {}

OutputCollector::Hooks Batch::PrintingHooks() {
  return {[this](bool ends_line) { status_.EraseLine(ends_line); },
          [this] {
            ShowStatus();
            StopIfFinished();
          },
          [this](int error) {
            if (error != EPIPE) {
              failure_ = fmt::format("cannot write the output: {}",
                                     std::strerror(error));
            }
            if (stopped_by_ == 0) {
              Stop(SIGPIPE);
            }
          },
          [this](const std::string& line) {
            ++unprinted_;
            Keep(line);
            if (stopped_by_ == 0 && failure_.empty()) {
              failure_ = "cannot read back the output of a job";
            }
          },
          [this](const std::string& text) {
            status_.Say(text);
          }};
}

// ---- starting ---------------------------------------------------------------

Status Batch::Start() {
  for (int signal : {SIGINT, SIGTERM, SIGHUP, SIGTSTP}) {
    if (IsIgnored(signal)) {
      ignored_.insert(signal);  // nohup, or the background of a script
    }
  }
  SSI_ASSIGN(
      signals_,
      SignalSource::Make(
          loop_, {SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGTSTP, SIGUSR1, SIGUSR2},
          [this](const signalfd_siginfo& info) { OnSignal(info); }));
  SSI_ASSIGN(source_, LineSource::Open(loop_, options_.file));
  std::string failed = options_.failed;
  if (failed.empty() && source_->is_file() && options_.file != "-") {
    failed = options_.file + ".failed";
  }
  if (!failed.empty()) {
    SSI_ASSIGN(failed_, OpenForUser(failed, options_.file));
  }
  source_->Begin({[this](std::string line) { OnLine(std::move(line)); },
                  [this] {
                    queue_.Complete();
                    StopIfFinished();
                  },
                  [this](const Error& error) {
                    failure_ = error.message;
                    Stop(SIGTERM);
                  }});
  Tick();
  return {};
}

void Batch::OnLine(std::string line) {
  queue_.Add(std::move(line));
  if (stopped_by_ != 0) {
    GiveUp();
  } else {
    StartMore();
  }
}

// Polls the daemon for the cluster's current capacity.
void Batch::Tick() {
  tick_.Start(kTick, [this] {
    // Start anyway if the daemon does not reply.
    begun_ = begun_ || clock_.Boot() - began_ > kAnswerLimit;
    Tick();
  });
  if (status_.terminal()) {
    ShowStatus();
  }
  running_.ForEach([](const RunningJob& running) {
    if (running.printed) {
      running.printed->TryAgain();
    }
  });
  StopIfFinished();
  if (options_.home) {
    begun_ = true;
  } else if (!asked_) {
    asked_ = true;
    wire::Request request;
    request.mutable_nodes();
    link_.Ask(std::move(request), [this](const Result<wire::Response>& answer) {
      OnNodes(answer);
    });
  }
  StartMore();
}

// Reports progress for `ssictl jobs`. The reply is ignored.
void Batch::ReportProgress() {
  const Counts counts = queue_.counts();
  wire::Request request;
  auto& status = *request.mutable_batch();
  status.set_pid(::getpid());
  status.set_name(ValidUtf8(options_.file));
  status.set_started_at(began_real_);
  status.set_lines(counts.all());
  status.set_all_known(counts.complete);
  status.set_running(counts.running);
  status.set_done(counts.done);
  status.set_failed(counts.failed);
  link_.Ask(std::move(request), [](const auto& /*response*/) {});
}

void Batch::OnNodes(const Result<wire::Response>& response) {
  asked_ = false;
  if (response) {
    ReportProgress();
    slots_ = SlotsOf(response->nodes(), options_.on);
    no_daemon_ = false;
  } else if (!options_.on.empty()) {
    if (!begun_) {
      failure_ = response.error().message;
      loop_.stop();
      return;
    }
  } else if (!std::exchange(no_daemon_, true)) {
    status_.Say("ssirun: " + response.error().message +
                "; the lines run at home");
    slots_ = AllowedCpus().size();
  }
  begun_ = true;
  StartMore();
}

std::size_t Batch::MaxParallel() const {
  if (options_.most == 0) {
    return slots_;
  }
  return options_.fill ? std::min(options_.most, slots_) : options_.most;
}

void Batch::StartMore() {
  while (begun_ && stopped_by_ == 0) {
    auto job = queue_.Start(MaxParallel(), clock_.Boot());
    if (!job) {
      return;
    }
    RunningJob running{job->id, UniqueFd(), nullptr};
    auto pid = StartOne(job->line, running);
    if (pid) {
      running_.Add(*pid, std::move(running));
      continue;
    }
    queue_.PutBack(job->id);
    if (running_.empty()) {
      failure_ = pid.error().message;
      Stop(SIGTERM);
    }
    return;  // retry when another job has exited
  }
}

Result<pid_t> Batch::StartOne(const std::string& line, RunningJob& running) {
  std::vector<std::string> arguments;
  // Without a daemon, each ssirun would repeat the warning.
  if (!options_.plain && !no_daemon_) {
    arguments.emplace_back("ssirun");
    arguments.insert(arguments.end(), options_.job_options.begin(),
                     options_.job_options.end());
  }
  SSI_ASSIGN(std::string script, ScriptFor(line, running.long_line));
  arguments.insert(arguments.end(), {shell_, "-c", script});
  UniqueFd out;
  UniqueFd error;
  if (options_.group) {
    SSI_ASSIGN(running.printed, printing_.Begin(out, error));
  }
  return StartJob(arguments, caller_, out.valid() ? out.get() : 1,
                  error.valid() ? error.get() : 2);
}

// ---- ending -----------------------------------------------------------------

void Batch::OnSignal(const signalfd_siginfo& info) {
  auto signal = static_cast<int>(info.ssi_signo);
  if (signal == SIGCHLD) {
    Reap();
  } else if (ignored_.contains(signal) || signal == SIGUSR1 ||
             signal == SIGUSR2) {
    return;  // if forwarded, it would kill each line's shell
  } else if (signal == SIGTSTP) {
    Suspend();
  } else {
    Stop(signal);
  }
}

void Batch::Reap() {
  ReapEnded();
  StartMore();
  ShowStatus();
  StopIfFinished();
}

void Batch::ReapEnded() {
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    if (auto running = running_.End(pid)) {
      OnEnded(*std::move(running), status);
    }
  }
}

// A job that was asked to terminate counts as failed, whatever its exit status.
void Batch::OnEnded(RunningJob running, int wait_status) {
  const bool well = WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == 0 &&
                    !running.terminating;
  std::string line = queue_.End(running.id, well, clock_.Boot());
  std::string message;
  if (!well) {
    if (!running.terminating) {
      Keep(line);
    }
    message = fmt::format("ssirun: {}: {}",
                          ExitStatusText(wait_status, running.terminating),
                          Shortened(line));
  }
  if (running.printed) {
    printing_.End(running.printed, std::move(line), well ? "" : message + "\n");
  } else if (!well) {
    status_.Say(message);
  }
}

void Batch::Keep(const std::string& line) {
  auto kept = failed_.Add(line);
  if (kept) {
    return;
  }
  if (failure_.empty()) {
    failure_ = kept.error().WithContext(failed_.path()).message;
  }
  if (++not_kept_ <= kMaxLinesListed) {
    status_.Say(
        fmt::format("ssirun: not in {}: {}", failed_.path(), Shortened(line)));
  }
}

// The first call asks the jobs to terminate, the second kills them. Their lines
// are recorded as failed at once, because this process may be killed next.
void Batch::Stop(int signal) {
  const Nanos now = clock_.Boot();
  if (stopped_by_ != 0) {
    if (now - stopped_at_ > kSignalDebounce) {
      running_.Signal(SIGKILL);
    }
    return;
  }
  stopped_by_ = signal;
  stopped_at_ = now;
  source_->Stop();
  queue_.Complete();
  ReapEnded();
  running_.TerminateAll(
      signal == SIGPIPE ? SIGTERM : signal,
      [this](const RunningJob& job) { Keep(queue_.LineOf(job.id)); });
  GiveUp();
  kill_timer_.Start(kKillTimeout, [this] { running_.Signal(SIGKILL); });
  StopIfFinished();
}

void Batch::GiveUp() {
  for (const auto& line : queue_.GiveUp()) {
    Keep(line);
    if (++not_run_ <= kMaxLinesListed && failed_.path().empty()) {
      status_.Say("ssirun: not run: " + Shortened(line));
    }
  }
}

// Handles Ctrl-Z. The jobs are not in the terminal's foreground process group.
void Batch::Suspend() {
  running_.Signal(SIGSTOP);
  status_.EraseLine(true);
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTSTP);
  (void)::raise(SIGTSTP);
  ::sigprocmask(SIG_UNBLOCK, &set, nullptr);  // stops here
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
  running_.Signal(SIGCONT);
}

void Batch::ShowStatus() {
  if (!status_.shown() || !printing_.empty() || !begun_) {
    return;
  }
  status_.Show(StatusText(queue_.counts(),
                          queue_.TimeLeft(MaxParallel(), clock_.Boot()),
                          status_.width()));
}

void Batch::StopIfFinished() {
  if (queue_.Over() && !running_.AnyGroupAlive() && printing_.Over()) {
    loop_.stop();
  }
}

int Batch::Finish() {
  printing_.DetachPipes();
  auto counts = queue_.counts();
  counts.done -= unprinted_;
  counts.failed += unprinted_;
  std::size_t bad = counts.failed + not_run_;
  if ((status_.shown() && begun_) || bad > 0) {
    status_.Say(SummaryText(counts, not_run_, clock_.Boot() - began_) +
                FailedFileText(failed_.path(), bad - not_kept_));
  }
  if (!failure_.empty()) {
    Complain(failure_);
    return kOwnFailure;
  }
  if (stopped_by_ != 0) {
    failed_.Close();
    DieBy(stopped_by_);
  }
  return static_cast<int>(
      std::min<std::size_t>(counts.failed, kMaxFailureCount + 1));
}

}  // namespace

int Run(const Options& options) {
  Caller caller;
  ::getrlimit(RLIMIT_NOFILE, &caller.files);
  RaiseFileLimit();  // each job needs a few fds
  // An inherited SIG_IGN would discard the jobs' exit statuses.
  (void)::signal(SIGCHLD, SIG_DFL);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // not every init reaps orphans
  caller.mask = BlockSignals({SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGTSTP,
                              SIGPIPE, SIGXFSZ, SIGUSR1, SIGUSR2});
  Loop loop;
  Batch batch(loop, options, caller);
  if (auto started = batch.Start(); !started) {
    Complain(started.error().message);
    return kOwnFailure;
  }
  loop.run();
  return batch.Finish();
}

}  // namespace ssi::batch
