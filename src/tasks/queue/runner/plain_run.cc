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
#include "tasks/home/requeue_option.h"
#include "tasks/host/notice.h"
#include "tasks/host/reap_children.h"
#include "tasks/queue/runner/job_log.h"
#include "tasks/queue/runner/script_run.h"
#include "tasks/queue/runner/signal_witness.h"
#include "tasks/queue/slurm_jobs.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

namespace {

class PlainRun final : public ScriptRun {
 public:
  PlainRun(OwnElement& own, Hooks hooks) : own_(own), hooks_(std::move(hooks)) {
    if (const auto option = tasks::ParseRequeueOption(own.job().requeue())) {
      notice_ = *option;
    }
  }

  Status Start(unsigned /*time_limit*/, Nanos /*total*/) override {
    const Job& job = own_.job();
    const bool is_repeat = own_.state().used_seconds() > 0;
    Environment environment = OwnEnvironment();
    if (notice_) {
      SetVariable(environment, "SSI_RESTART_COUNT",
                  std::to_string(own_.state().repeats() + (is_repeat ? 1 : 0)));
    }
    if (own_.generation() > 0) {
      OverrideVariables(environment, own_.element().ArrayVariables());
    }
    SetVariable(environment, "SSI_CPUS",
                ValueIn(environment, "SLURM_CPUS_ON_NODE"));
    SetVariable(environment, "SSI_TASK", std::to_string(own_.position() + 1));
    if ((IsContinued(job) || OpensOwnLogs(own_)) && !job.appends() &&
        !is_repeat) {
      (void)!::ftruncate(STDOUT_FILENO, 0);
      (void)!::ftruncate(STDERR_FILENO, 0);
    }
    Words command = {own_.record().Script()};
    command.insert(command.end(), job.arguments().begin(),
                   job.arguments().end());
    ::prctl(PR_SET_CHILD_SUBREAPER, notice_ ? 1 : 0);
    began_at_ = SystemClock().Real();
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
    if (state_ == State::kSaving) {
      std::erase_if(saving_, [](pid_t pid) {
        return HasExited(LivingThread(HostPid{pid}));
      });
      // The pause of one tick lets a filter such as tee pass on their output.
      state_ = saving_.empty() ? State::kSaved : state_;
    } else if (state_ == State::kSaved) {
      Kill();
    }
    Reap();
  }

  [[nodiscard]] bool IsTimeToSave(Nanos left, Nanos length) const override {
    return notice_ && left <= TimeToEvacuate(length, 0, notice_->notice);
  }

  // Empty files may be its state too. Other nodes' writes are not known.
  [[nodiscard]] bool HasAdvanced() const override {
    constexpr Nanos kTick = std::chrono::milliseconds(10);
    const auto directory = StatFile(".");
    return has_steps_ || written_ != LogSize() - log_size_ || !directory ||
           Nanos(directory->modified_at) >= began_at_ - kTick;
  }

  void Checkpoint() override {}

  void SaveAndStop(bool is_signalled) override {
    if (state_ != State::kRunning || !notice_) {
      return;
    }
    state_ = State::kSaving;
    const auto candidates = tasks::ReadNoticeCandidates(
        WithDescendants({script_}), notice_->signal);
    const auto plan = notice_->to_shell ? tasks::NoticePlan{{}, {script_}}
                                        : tasks::PlanNotice(candidates);
    for (const pid_t pid : plan.stopped) {
      ::kill(pid, SIGSTOP);
    }
    saving_ = plan.signalled;
    // Many programs take a second signal as the order to quit unsaved.
    const bool is_sigterm = notice_->signal == SIGTERM;
    const bool is_sent = is_sigterm && witness_.HasHeard(SIGTERM);
    for (const auto& process : candidates) {
      // srun would answer SIGTERM by killing its ranks.
      const bool is_srun = process.name == "srun";
      has_steps_ = has_steps_ || is_srun;
      if (!is_sent && !is_srun && std::ranges::contains(saving_, process.pid)) {
        ::kill(process.pid, notice_->signal);
      }
    }
    if (has_steps_ && !(is_sigterm && is_signalled) && !notice_->to_shell) {
      SignalSteps(notice_->signal);
    }
    if (saving_.empty() && !is_signalled) {
      own_.AddMessage(
          "none of its processes catches the signal of --ssi-requeue, so it is "
          "killed with its files as they are");
    }
  }

  void Terminate(bool is_signalled) override {
    if (is_signalled && notice_) {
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
  enum class State : std::uint8_t { kRunning, kSaving, kSaved, kOver };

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
    // It means "run me again", as is usual with HTCondor.
    constexpr int kRequeueStatus = 85;
    std::optional<int> wait_status;
    accounting::Task& task = own_.task();
    for (const tasks::ReapedChild& child :
         tasks::ReapChildren(notice_.has_value())) {
      written_ = written_ && child.written
                     ? std::optional(*written_ + *child.written)
                     : std::nullopt;
      task.set_cpu_seconds(task.cpu_seconds() + child.cpu_seconds);
      task.set_peak_memory(std::max(task.peak_memory(), child.peak_memory));
      wait_status = child.pid == script_ ? child.wait_status : wait_status;
    }
    if (wait_status) {
      const bool is_saved =
          std::exchange(state_, State::kOver) != State::kRunning ||
          (notice_ && *wait_status == W_EXITCODE(kRequeueStatus, 0));
      hooks_.on_end(
          {is_saved ? End::Kind::kSaved : End::Kind::kExited, *wait_status});
    }
  }

  OwnElement& own_;
  Hooks hooks_;
  std::optional<tasks::RequeueOption> notice_;
  sigset_t other_signals_{};
  SignalWitness witness_;
  State state_ = State::kRunning;
  pid_t script_ = 0;
  std::vector<pid_t> saving_;
  bool has_steps_ = false;
  Nanos began_at_{};
  std::uint64_t log_size_ = 0;  // then
  std::optional<std::uint64_t> written_ = 0;
};

}  // namespace

std::unique_ptr<ScriptRun> MakePlainRun(OwnElement& own,
                                        ScriptRun::Hooks hooks) {
  return std::make_unique<PlainRun>(own, std::move(hooks));
}

}  // namespace ssi::queue
