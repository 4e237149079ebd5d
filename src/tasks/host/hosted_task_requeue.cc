// HostedTask: a run of a task that saves itself (ssirun --requeue).
#include <csignal>

#include "base/wording.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/threads.h"
#include "tasks/host/hosted_task.h"
#include "tasks/host/notice.h"

namespace ssi::tasks {

TaskRelay::StreamOffsets HostedTask::BeginRun() {
  TaskRelay::StreamOffsets offsets{};
  for (std::size_t i = 0; i < outputs_.size() && start_.earlier_runs() > 0;
       ++i) {
    offsets.at(i + 1) =
        CurrentSizeOf(context_.run.Spool(start_.id().task(), i));
  }
  written_ = offsets[STDOUT_FILENO] + offsets[STDERR_FILENO];
  run_began_at_ = SystemClock().Real() - Age();
  StoreOutputPeriodically();
  return offsets;
}

// No later run repeats what a crash of the node would lose.
void HostedTask::StoreOutputPeriodically() {
  store_.Start(std::chrono::seconds(5), [this] {
    (void)StoreOutput();
    StoreOutputPeriodically();
  });
}

Status HostedTask::StoreOutput() {
  context_.lease.AwaitValid();
  for (OutputPipe& pipe : outputs_) {
    SSI_TRY(pipe.Settle());
  }
  return {};
}

void HostedTask::GiveNotice(const std::string& reason) {
  if (verdict_ != TaskEvent::EXITED ||
      (state_ != State::kRunning && !context_.WasSignalled())) {
    return;
  }
  SetVerdict(TaskEvent::SAVED, reason);
  if (state_ != State::kOver) {
    SignalPrograms();
  }
}

void HostedTask::SignalPrograms() {
  const RequeueSettings& settings = context_.setup.requeue();
  const NoticePlan plan =
      settings.to_shell() && state_ == State::kRunning
          ? NoticePlan{{}, {child_}}
          : PlanNotice(ReadNoticeCandidates(Processes(), settings.signal()));
  for (const pid_t pid : plan.stopped) {
    ::kill(pid, SIGSTOP);
  }
  // Many programs take a second signal as the order to quit unsaved.
  if (settings.signal() != SIGTERM || !context_.WasSignalled()) {
    for (const pid_t pid : plan.signalled) {
      ::kill(pid, settings.signal());
    }
  }
  if (plan.signalled.empty() && !context_.WasSignalled()) {
    context_.Notify(
        TaskNotice::WARNING, start_.id().task(),
        fmt::format("none of its processes catches the signal of {}, so it is "
                    "killed with its files as they are",
                    AdviceFor(Remedy::kRequeue)));
  }
  KillAfter(Nanos(settings.notice()));
  AwaitPrograms(plan.signalled);
}

// The last pause lets a filter such as tee pass on their output.
void HostedTask::AwaitPrograms(std::vector<pid_t> programs) {
  std::erase_if(programs, [](pid_t pid) {
    return HasExited(LivingThread(HostPid{pid}));
  });
  notice_.Start(std::chrono::milliseconds(200),
                [this, programs = std::move(programs)] {
                  programs.empty() ? Signal(SIGKILL) : AwaitPrograms(programs);
                });
}

void HostedTask::Requeue() {
  if (context_.setup.has_requeue()) {
    SetVerdict(TaskEvent::SAVED, "scontrol requeue");
    Signal(SIGKILL);
  }
}

void HostedTask::CountWrites(const ReapedChild& process) {
  written_ = written_ && process.written
                 ? std::optional(*written_ + *process.written)
                 : std::nullopt;
}

// Empty files may be its state too. Their directory's time is only as exact as
// the kernel's tick.
void HostedTask::DescribeRun(TaskEvent& end) const {
  constexpr Nanos kTick = std::chrono::milliseconds(10);
  const auto directory = StatFile(".");
  end.set_is_requeued(true);
  end.set_changed_no_file(
      written_ == outputs_[0].size() + outputs_[1].size() && directory &&
      Nanos(directory->modified_at) < run_began_at_ - kTick);
  end.set_saved_time(end.changed_no_file() ? 0 : Age().count());
}

}  // namespace ssi::tasks
