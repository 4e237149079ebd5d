// HostedTask: signals, and the steps from its exit to its result.
#include <unistd.h>

#include <algorithm>

#include "process/procfs/threads.h"
#include "tasks/batch/line_processes.h"
#include "tasks/host/hosted_task.h"
#include "tasks/messages.h"
#include "tasks/runs/resume_tries.h"

namespace ssi::tasks {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kTimeToTerminate = 5s;
// For processes that outlive the command and hold its output, as with >(gzip).
constexpr Nanos kMaxLinger = 2s;

}  // namespace

std::vector<pid_t> HostedTask::Processes() const {
  if (saved_) {
    return state_ < State::kExited ? relay().Processes() : std::vector<pid_t>();
  }
  return child_ == 0 ? std::vector<pid_t>()
                     : batch::ProcessesOfLine(child_, Marker());
}

// A signal such as SIGUSR1 is meant for a handler in the command, and would
// kill its children.
void HostedTask::PassOn(int signal) {
  constexpr std::array kForAll = {SIGHUP,  SIGINT,  SIGQUIT, SIGKILL,
                                  SIGTERM, SIGCONT, SIGSTOP, SIGTSTP};
  if (context_.setup.command().empty() ||
      std::ranges::contains(kForAll, signal)) {
    // The kernel discards SIGTSTP for an orphaned process group.
    Signal(signal == SIGTSTP ? SIGSTOP : signal);
  } else if (state_ == State::kRunning) {
    const auto processes = saved_ ? relay().Processes() : std::vector{child_};
    if (!processes.empty()) {
      ::kill(processes.front(), signal);
    }
  }
}

void HostedTask::Signal(int signal) {
  const bool ends =
      verdict_ != TaskEvent::EXITED && signal != SIGSTOP && signal != SIGCONT;
  signalled_ = signalled_ || ends;
  if (saved_ && state_ < State::kExited && ends &&
      (signal == SIGKILL || state_ == State::kStarting)) {
    relay().Kill();
    return;
  }
  std::vector<pid_t> targets = Processes();
  // A signal to the group also reaches a child that is just being forked.
  if (!saved_ && std::erase_if(targets, [this](pid_t pid) {
                   return ::getpgid(pid) == child_;
                 }) > 0) {
    targets.insert(targets.begin(), -child_);
  }
  const auto send = [this](pid_t pid, int number) {
    saved_ ? SavedRun::Signal(pid, number) : (void)::kill(pid, number);
  };
  for (const pid_t pid : targets) {
    send(pid, signal);
    if (ends) {
      send(pid, SIGCONT);
    }
  }
  if (signal == SIGKILL) {
    KillAfter(100ms);  // for those that were forked meanwhile
  }
}

void HostedTask::AwaitTimeout() {
  const Nanos left =
      Nanos(context_.setup.timeout() - start_.run_time()) - Age();
  if (left > 0s) {
    limit_.Start(std::max<Nanos>(left, 10ms), [this] { AwaitTimeout(); });
  } else if (state_ < State::kExited) {
    SetVerdict(TaskEvent::TIMED_OUT, "");
    if (context_.setup.has_requeue()) {
      SignalPrograms();
      return;
    }
    Terminate();
  }
}

void HostedTask::Terminate() {
  Signal(SIGTERM);
  KillAfter(kTimeToTerminate);
}

void HostedTask::KillAfter(Nanos delay) {
  limit_.Start(delay, [this] { Signal(SIGKILL); });
}

void HostedTask::SetVerdict(TaskEvent::Kind kind, const std::string& text) {
  if (verdict_ == TaskEvent::EXITED) {
    verdict_ = kind;
    reason_ = text;
  }
}

// SIGTERM and SIGHUP may mean that the login node is shutting down, so the task
// is saved for --resume first.
void HostedTask::Cancel(int signal) {
  const bool saves = state_ == State::kRunning &&
                     verdict_ == TaskEvent::EXITED &&
                     (signal == SIGTERM || signal == SIGHUP);
  SetVerdict(TaskEvent::CANCELLED, "");
  if (saves && context_.setup.has_requeue()) {
    SignalPrograms();
  } else if (saves && saved_) {
    relay().Checkpoint(
        [this, signal](const auto& /*number*/) { Signal(signal); });
  } else {
    Signal(signal);
  }
}

// A task that has exited by itself keeps its result.
void HostedTask::CancelAlone() {
  const bool has_result =
      state_ >= State::kExited && verdict_ == TaskEvent::EXITED;
  if (!has_result && verdict_ != TaskEvent::CANCELLED_ALONE) {
    SetVerdict(TaskEvent::CANCELLED_ALONE, "");
    Terminate();
  }
}

void HostedTask::Interrupt(const std::string& reason) {
  if (state_ == State::kRunning && verdict_ == TaskEvent::EXITED) {
    NoteCpuUse(Usage().cpu_seconds());
  }
  SetVerdict(TaskEvent::INTERRUPTED, reason);
  Signal(SIGKILL);
}

void HostedTask::InterruptIfSignalled() {
  if (context_.WasSignalled() && context_.setup.has_requeue()) {
    GiveNotice(kNodeShutsDown);
  } else if (context_.WasSignalled() &&
             (!saved_ || saved_->IsExposedToSigterm(wait_status_))) {
    Interrupt(kNodeShutsDown);
  }
}

void HostedTask::OnChildExited(const ReapedChild& child) {
  const int wait_status = child.wait_status;
  peak_memory_ = std::max(peak_memory_, child.peak_memory);
  reaped_cpu_seconds_ = child.cpu_seconds;
  if (saved_) {
    relay().OnChildExited(wait_status);
  } else {
    OnExited(wait_status);
  }
}

void HostedTask::OnRelayEnded(const TaskRelay::End& end) {
  using Kind = TaskRelay::End::Kind;
  if (end.kind == Kind::kSaved) {
    SetVerdict(TaskEvent::SAVED, reason_);
  } else if (end.kind != Kind::kExited) {
    obstacle_ = ObstacleOf(end.verdict);
    SetVerdict(
        end.kind == Kind::kUnfit ? TaskEvent::UNFIT : TaskEvent::INTERRUPTED,
        end.reason);
  }
  OnExited(end.wait_status);
}

void HostedTask::OnExited(int wait_status) {
  state_ = State::kExited;
  wait_status_ = wait_status;
  if (verdict_ == TaskEvent::EXITED) {
    context_.lines.Add(Age() - saves_.running_at());
  }
  if (context_.setup.has_requeue() && verdict_ == TaskEvent::EXITED &&
      SelfSavingRun::AsksToRunAgain(wait_status)) {
    SetVerdict(TaskEvent::SAVED,
               fmt::format("status {}", SelfSavingRun::kRequeueStatus));
    KillAfter(kMaxLinger);
  }
  if (verdict_ == TaskEvent::EXITED && DiedOf(wait_status, SIGKILL) &&
      context_.oom.HasRecentKill()) {
    reason_ = DescribeOomKill(peak_memory_, context_.setup.memory());
  } else if (verdict_ == TaskEvent::EXITED) {
    reason_.clear();  // of a save that came too late
  }
  if (verdict_ == TaskEvent::EXITED && WasTerminated(wait_status)) {
    linger_.Start(kShutdownSkew,
                  [this] { AwaitOtherProcesses(kShutdownSkew); });
  } else {
    AwaitOtherProcesses(0s);
  }
}

void HostedTask::AwaitOtherProcesses(Nanos waited) {
  const bool waits =
      verdict_ == TaskEvent::EXITED
          ? !saved_ && waited < kMaxLinger &&
                std::ranges::any_of(outputs_, &OutputPipe::HasWriters)
          : !Processes().empty() || (self_saving_ && ::kill(-child_, 0) == 0);
  if (!waits) {
    if (!saved_ && !context_.setup.command().empty() &&
        std::ranges::any_of(outputs_, &OutputPipe::HasWriters)) {
      context_.Notify(TaskNotice::WARNING, start_.id().task(),
                      "it has left background processes, whose further output "
                      "is lost; wait for them, or redirect it");
    }
    AwaitNodeSignal();
    return;
  }
  // A shell's background jobs ignore SIGINT.
  if (verdict_ != TaskEvent::EXITED && waited > 6 * kTimeToTerminate &&
      !(self_saving_ && self_saving_->IsSaving())) {
    Signal(SIGKILL);
  }
  const Nanos pause = std::clamp<Nanos>(waited / 2, 1ms, 200ms);
  linger_.Start(pause,
                [this, total = waited + pause] { AwaitOtherProcesses(total); });
}

// A program may answer its node's SIGTERM with status 0. In an allocation that
// is common enough to hold back every result, but not the slot.
void HostedTask::AwaitNodeSignal() {
  if (verdict_ != TaskEvent::EXITED || !context_.in_allocation) {
    Finish();
    return;
  }
  if (Age() < SaveHistory::kLongestDelay) {
    context_.short_task_time = std::max(context_.short_task_time, Age());
  }
  context_.free_slot(start_.id().task());
  began_ += kShutdownSkew;  // no part of its run time
  linger_.Start(kShutdownSkew, [this] { Finish(); });
}

void HostedTask::AddOutput(TaskEvent& end) {
  const bool may_resume = context_.setup.has_requeue()
                              ? end.kind() == TaskEvent::CANCELLED
                              : DisposalAfter(end) == Disposal::kResume &&
                                    Saved() == SavedTask::kCheckpoint;
  if (may_resume && end.kind() == TaskEvent::CANCELLED &&
      !context_.setup.streams_output()) {
    return;  // it is printed in one piece when the task has ended
  }
  for (OutputPipe& pipe : outputs_) {
    auto output = pipe.Finish(may_resume);
    if (!output && end.kind() != TaskEvent::FAILED) {
      end.set_kind(TaskEvent::FAILED);
      end.set_text("its output is lost: " + output.error().message);
    }
    *end.add_output() = std::move(output).value_or(SpooledOutput());
    if (const auto cause =
            saved_ && !relay().HasCheckpointZero()
                ? ExplainUnmappedIds(end.output().rbegin()->tail())
                : "";
        !cause.empty()) {
      context_.Notify(TaskNotice::WARNING, start_.id().task(), cause);
    }
  }
}

void HostedTask::Finish() {
  state_ = State::kOver;
  InterruptIfSignalled();
  limit_.Stop();
  unsaved_limit_.Stop();
  if (self_saving_) {
    self_saving_->StopWaiting();
  }
  store_.Stop();
  context_.jobs->CleanUp(start_);
  context_.lease.AwaitValid();
  if (context_.setup.has_requeue() && child_ != 0 &&
      (!EndsAttempt(verdict_) || verdict_ == TaskEvent::CANCELLED)) {
    if (const Status stored = StoreOutput(); !stored) {
      verdict_ = TaskEvent::FAILED;
      reason_ = "its output cannot be stored: " + stored.error().message;
    }
  }
  TaskEvent end = Event(verdict_);
  end.set_text(reason_);
  end.set_wait_status(wait_status_);
  end.set_input(input_ ? input_->Suspend() : 0);
  if (EndsAttempt(verdict_)) {
    AddOutput(end);
  } else if (context_.setup.has_requeue() && verdict_ == TaskEvent::SAVED) {
    DescribeRun(end);
  } else {
    if (!context_.can_save) {
      saves_.OnFailed(Age(), context_.can_save.error().message);
    }
    saves_.Describe(Age(), end);
    end.set_obstacle(obstacle_);
    end.set_was_idle(was_idle_);
  }
  end.set_has_saved_state(
      context_.ContinuesOutput() &&
      (MayHaveCheckpoints() ||
       std::ranges::any_of(
           end.output(), [](const auto& output) { return output.end() > 0; })));
  on_over_(end);
}

std::array<UniqueFd, 2> HostedTask::ReleasePipes() {
  std::array<UniqueFd, 2> pipes;
  for (std::size_t i = 0; i < pipes.size(); ++i) {
    const bool is_held = !saved_ && outputs_.at(i).HasWriters();
    UniqueFd pipe = outputs_.at(i).Release();
    if (is_held) {
      pipes.at(i) = std::move(pipe);
    }
  }
  return pipes;
}

}  // namespace ssi::tasks
