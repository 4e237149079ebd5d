#include "ssirun_attempts.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "base/exit_status.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "execute.h"
#include "job/front/front_signals.h"
#include "job/front/front_witness.h"
#include "process/procfs/threads.h"
#include "tasks/batch/job_log.h"
#include "tasks/batch/line_processes.h"
#include "tasks/batch/outcome.h"
#include "tasks/batch/queue.h"
#include "tasks/batch/script.h"
#include "tasks/batch/user_signals.h"

namespace ssi {

namespace {

class Attempts {
 public:
  explicit Attempts(const batch::Options& options);
  // Returns the result of the last attempt.
  Result<batch::TaskResult> Run();

 private:
  Status RunOne();
  [[noreturn]] void BecomeAttempt(pid_t parent, std::string marker) const;
  void EndProcesses();
  // Handles at most one signal.
  void Wait(Nanos limit);
  void Reap();
  void ForwardSignals();

  const batch::Options& options_;
  SystemClock clock_;
  sigset_t handled_{};
  sigset_t callers_mask_{};
  sighandler_t callers_sigchld_ = ::signal(SIGCHLD, SIG_DFL);
  std::optional<FrontWitness> witness_;
  FrontSignals signals_;
  int interrupted_by_ = 0;
  pid_t child_ = 0;  // 0 once it is reaped
  batch::LineProcesses processes_{0, ""};
  batch::TaskResult result_;
};

Attempts::Attempts(const batch::Options& options) : options_(options) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  sigfillset(&handled_);
  // Job control stops and continues this process with its group.
  for (const int signal : {SIGTSTP, SIGTTIN, SIGTTOU, SIGCONT}) {
    sigdelset(&handled_, signal);
  }
  ::sigprocmask(SIG_BLOCK, &handled_, &callers_mask_);
  if (auto witness = FrontWitness::Start(handled_)) {
    witness_.emplace(*std::move(witness));
  }
}

Result<batch::TaskResult> Attempts::Run() {
  struct stat input{};
  const bool piped = ::fstat(0, &input) == 0 && S_ISFIFO(input.st_mode);
  const off_t input_start = ::lseek(0, 0, SEEK_CUR);
  for (unsigned retry = 1;; ++retry) {
    SSI_TRY(RunOne());
    if (batch::Succeeded(result_) || interrupted_by_ != 0 ||
        retry > options_.retries) {
      return result_;
    }
    (void)std::fprintf(stderr, "ssirun: %s; %s%s\n",
                       batch::OutcomeText(result_).c_str(),
                       batch::RetryText(retry, options_.retries).c_str(),
                       piped ? ", without any input that has been read" : "");
    EndProcesses();
    const Nanos until = clock_.Monotonic() + batch::RetryPause(retry);
    while (interrupted_by_ == 0 && clock_.Monotonic() < until) {
      Wait(until - clock_.Monotonic());
    }
    if (interrupted_by_ != 0) {
      result_.outcome = batch::TaskResult::Outcome::kCancelled;
      result_.wait_status = W_EXITCODE(0, interrupted_by_);
      return result_;
    }
    if (S_ISREG(input.st_mode)) {
      ::lseek(0, input_start, SEEK_SET);
    }
  }
}

void Attempts::BecomeAttempt(pid_t parent, std::string marker) const {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) {
    ::_exit(kOwnFailure);
  }
  std::vector<std::string> words = options_.job_options;
  words.insert(words.begin(), ProgramDirectory() + "/ssirun");
  words.emplace_back("--");
  words.insert(words.end(), options_.command.begin(), options_.command.end());
  ::putenv(marker.data());
  (void)::signal(SIGCHLD, callers_sigchld_);
  ::sigprocmask(SIG_SETMASK, &callers_mask_, nullptr);
  ::_exit(ExecuteHere(ArgumentsOf(words).data()));
}

Status Attempts::RunOne() {
  const std::string marker = batch::MarkerOfAttempt();
  const pid_t parent = ::getpid();
  const Nanos since = clock_.Monotonic();
  result_ = {};
  result_.started_at = clock_.Real();
  child_ = ::fork();
  if (child_ < 0) {
    return FailErrno(errno, "fork");
  }
  if (child_ == 0) {
    BecomeAttempt(parent, marker);
  }
  processes_ = batch::LineProcesses(child_, marker);
  for (; child_ != 0; Reap()) {
    const Nanos left = options_.timeout == Nanos(0)
                           ? std::chrono::hours(1)
                           : since + options_.timeout - clock_.Monotonic();
    if (left > Nanos(0)) {
      Wait(left);
    } else {
      result_.outcome = batch::TaskResult::Outcome::kTimedOut;
      EndProcesses();
    }
  }
  result_.run_time = clock_.Monotonic() - since;
  return {};
}

void Attempts::EndProcesses() {
  const auto children = [] {
    return batch::ReadCandidates(ChildrenOf(::getpid()));
  };
  processes_.Terminate(SIGTERM, batch::kTimeoutGrace, children());
  while (processes_.Sweep(children()) || child_ != 0) {
    Wait(batch::kSweepInterval);
    Reap();
  }
}

void Attempts::Reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid == child_) {
      child_ = 0;
      result_.wait_status = status;
    }
  }
}

void Attempts::Wait(Nanos limit) {
  const timespec time = InTimespec(
      std::min(limit, signals_.TimeLeft(clock_.Monotonic()).value_or(limit)));
  siginfo_t info{};
  const int signal = ::sigtimedwait(&handled_, &info, &time);
  if (signal > 0 && signal != SIGCHLD && info.si_pid != ::getpid()) {
    signals_.OnSignal({signal, info.si_pid}, clock_.Monotonic());
    if ((signal == SIGINT || signal == SIGTERM || signal == SIGHUP ||
         signal == SIGQUIT) &&
        !batch::IsSignalIgnored(signal)) {
      interrupted_by_ = signal;
    }
  }
  ForwardSignals();
}

// A signal for the whole group has already reached the command.
void Attempts::ForwardSignals() {
  while (signals_.Next(clock_.Monotonic()) != nullptr) {
    if (witness_) {
      witness_->HearAll([this](const SentSignal& sent) {
        signals_.OnWitnessed(sent, clock_.Monotonic());
      });
    }
    if (const auto signal = signals_.Take(); signal && child_ != 0) {
      ::kill(child_, *signal);
    }
  }
}

}  // namespace

Result<int> RunAttempts(const batch::Options& options) {
  SSI_ASSIGN(batch::JobLog log, batch::JobLog::Open(options.joblog, "", false));
  SSI_ASSIGN(const batch::TaskResult result, Attempts(options).Run());
  if (result.outcome == batch::TaskResult::Outcome::kTimedOut) {
    (void)std::fprintf(stderr, "ssirun: %s\n",
                       batch::OutcomeText(result).c_str());
  }
  const batch::Task task{.id = 1,
                         .line = batch::LineOfCommand(options.command)};
  SSI_TRY(log.Add(batch::JobLogRow(task, result, 0)));
  return batch::ExitLike(batch::WaitStatusOfCommand(result));
}

}  // namespace ssi
