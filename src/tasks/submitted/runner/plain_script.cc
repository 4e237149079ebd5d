// Runs a script that ssi does not save.
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "base/environment.h"
#include "base/spawn.h"
#include "fs/shared/file_stat.h"
#include "node/allocation/allocation_clock.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"
#include "tasks/run_directory.h"
#include "tasks/runs/self_saving_run.h"
#include "tasks/submitted/runner/job_log.h"
#include "tasks/submitted/runner/script_run.h"
#include "tasks/submitted/runner/signal_witness.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

class PlainScript final : public ScriptRun {
 public:
  PlainScript(Loop& loop, OwnElement& own, Hooks hooks)
      : own_(own), hooks_(std::move(hooks)) {
    if (const auto option = tasks::ParseRequeueOption(own.job().requeue())) {
      self_saving_.emplace(loop, *option);
    }
  }

  Status Start(unsigned /*time_limit*/, Nanos /*total*/) override {
    const Job& job = own_.job();
    const bool is_repeat = own_.state().used_seconds() > 0;
    Environment environment = own_.environment();
    if (self_saving_) {
      SetVariable(environment, "SSI_RESTART_COUNT",
                  std::to_string(own_.state().repeats() + (is_repeat ? 1 : 0)));
    }
    OverrideVariables(environment, own_.OwnVariables());
    if ((IsContinued(job) || OpensOwnLogs(own_)) && !is_repeat &&
        MustEmptyLogs(own_)) {
      for (const std::string& log : own_.state().logs()) {
        (void)!::truncate(log.c_str(), 0);
      }
    }
    Words command = {own_.record().Script()};
    command.insert(command.end(), job.arguments().begin(),
                   job.arguments().end());
    ::prctl(PR_SET_CHILD_SUBREAPER, self_saving_ ? 1 : 0);
    log_size_ = LogSize();
    BlockOtherSignals();
    SSI_ASSIGN(
        script_,
        Spawn(command, {.streams = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO},
                        .environment = ArgumentsOf(environment).data()}));
    // Without it, a signal may come twice, but none is lost.
    (void)witness_.Start();
    hooks_.on_running(is_repeat);
    return {};
  }

  void Tick() override {
    // SIGCONT would wake the shells that a save has stopped.
    for (int signal = 0; state_ == State::kRunning &&
                         (signal = TakeSignal(other_signals_)) > 0;) {
      PassOn(signal);
    }
    Reap();
  }

  [[nodiscard]] bool IsTimeToSave(Nanos left, Nanos length) const override {
    return self_saving_ &&
           left <= TimeToEvacuate(length, 0, self_saving_->option().notice);
  }

  // The writes of other nodes are not known.
  [[nodiscard]] bool HasAdvanced() const override {
    return !self_saving_ || has_steps_ ||
           self_saving_->HasChangedFiles(LogSize() - log_size_);
  }

  [[nodiscard]] bool HasOwnSteps() const override { return false; }

  void Checkpoint() override {}

  void SaveAndStop(bool is_signalled) override {
    if (state_ != State::kRunning || !self_saving_) {
      return;
    }
    state_ = State::kSaving;
    const tasks::RequeueOption& option = self_saving_->option();
    const bool is_sigterm = option.signal == SIGTERM;
    const auto notice =
        self_saving_->GiveNotice({WithDescendants({script_}), script_,
                                  is_sigterm && witness_.HasHeard(SIGTERM)},
                                 [this] { Kill(); });
    has_steps_ = notice.has_steps;
    if (has_steps_ && !(is_sigterm && is_signalled) && !option.to_shell) {
      SignalSteps(option.signal);
    }
    if (!notice.is_caught && !is_signalled) {
      own_.AddMessage(tasks::SelfSavingRun::WarningIfUncaught());
    }
  }

  void Terminate(bool is_signalled) override {
    if (is_signalled && self_saving_) {
      PassOn(SIGTERM);  // which was held back, in case it had to save itself
    }
    for (const pid_t pid :
         is_signalled ? std::vector<pid_t>() : WithDescendants({script_})) {
      ::kill(pid, SIGTERM);
    }
  }

  void Kill() override {
    for (const pid_t pid : WithDescendants({script_})) {
      ::kill(pid, SIGKILL);
    }
  }

  void PassOn(int signal) override {
    const bool is_sent = witness_.HasHeard(signal);
    // One that has come meanwhile is part of that answer. At a time limit Slurm
    // sends two SIGTERM at once, which would merge in the script.
    if (signal == SIGTERM || (is_sent && signal < SIGRTMIN)) {
      sigset_t same{};
      ::sigemptyset(&same);
      ::sigaddset(&same, signal);
      TakeSignal(same);
    }
    if (!is_sent && state_ != State::kOver) {
      ::kill(script_, signal);
    }
  }

  void Warn(const tasks::RequeueOption& warning) override {
    if (warning.to_shell) {
      ::kill(script_, warning.signal);
    } else {
      SignalSteps(warning.signal);
    }
  }

  void Close() override {}

 private:
  enum class State : std::uint8_t { kRunning, kSaving, kOver };

  // Returns -1 if none is pending.
  static int TakeSignal(const sigset_t& signals) {
    const timespec at_once{};
    return ::sigtimedwait(&signals, nullptr, &at_once);
  }

  // Those that the runner does not handle are the script's alone.
  void BlockOtherSignals() {
    sigset_t handled{};
    ::sigfillset(&other_signals_);
    ::sigprocmask(SIG_BLOCK, &other_signals_, &handled);
    for (int signal = 1; signal <= SIGRTMAX; ++signal) {
      if (::sigismember(&handled, signal) == 1) {
        ::sigdelset(&other_signals_, signal);
      }
    }
  }

  void SignalSteps(int signal) const {
    (void)ClientFor(own_.job(), std::chrono::seconds(5))
        .Order(
            {"scancel", fmt::format("--signal={}", signal), own_.slurm_job()});
  }

  [[nodiscard]] std::uint64_t LogSize() const {
    std::uint64_t size = 0;
    for (const std::string& log : own_.state().logs()) {
      size += tasks::CurrentSizeOf(log);
    }
    return size;
  }

  void Reap() {
    std::optional<int> wait_status;
    accounting::Task& task = own_.task();
    for (const tasks::ReapedChild& child :
         tasks::ReapChildren(self_saving_.has_value())) {
      if (self_saving_) {
        self_saving_->CountWrites(child);
      }
      task.set_cpu_seconds(task.cpu_seconds() + child.cpu_seconds);
      task.set_peak_memory(std::max(task.peak_memory(), child.peak_memory));
      wait_status = child.pid == script_ ? child.wait_status : wait_status;
    }
    if (wait_status) {
      const bool is_saved =
          std::exchange(state_, State::kOver) != State::kRunning ||
          (self_saving_ && tasks::SelfSavingRun::AsksToRunAgain(*wait_status));
      hooks_.on_end(
          {is_saved ? End::Kind::kSaved : End::Kind::kExited, *wait_status});
    }
  }

  OwnElement& own_;
  Hooks hooks_;
  std::optional<tasks::SelfSavingRun> self_saving_;
  sigset_t other_signals_{};
  SignalWitness witness_;
  State state_ = State::kRunning;
  pid_t script_ = 0;
  bool has_steps_ = false;
  std::uint64_t log_size_ = 0;  // at its start
};

}  // namespace

std::unique_ptr<ScriptRun> MakePlainScript(Loop& loop, OwnElement& own,
                                           ScriptRun::Hooks hooks) {
  return std::make_unique<PlainScript>(loop, own, std::move(hooks));
}

}  // namespace ssi::queue
