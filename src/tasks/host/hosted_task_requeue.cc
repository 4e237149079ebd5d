// HostedTask: a run of a task that saves itself (ssirun --requeue).
#include <csignal>

#include "tasks/host/hosted_task.h"

namespace ssi::tasks {

TaskRelay::StreamOffsets HostedTask::BeginRun() {
  TaskRelay::StreamOffsets offsets{};
  for (std::size_t i = 0; i < outputs_.size() && start_.earlier_runs() > 0;
       ++i) {
    offsets.at(i + 1) =
        CurrentSizeOf(context_.run.Spool(start_.id().task(), i));
  }
  earlier_output_ = offsets[STDOUT_FILENO] + offsets[STDERR_FILENO];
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
  const auto notice = self_saving_->GiveNotice(
      {Processes(), state_ == State::kRunning ? child_ : 0,
       context_.WasSignalled()},
      [this] { Signal(SIGKILL); });
  if (!notice.is_caught && !context_.WasSignalled()) {
    context_.Notify(TaskNotice::WARNING, start_.id().task(),
                    SelfSavingRun::WarningIfUncaught());
  }
  KillAfter(self_saving_->option().notice);
}

void HostedTask::Requeue() {
  if (context_.setup.has_requeue()) {
    SetVerdict(TaskEvent::SAVED, "scontrol requeue");
    Signal(SIGKILL);
  }
}

void HostedTask::CountWrites(const ReapedChild& process) {
  if (self_saving_) {
    self_saving_->CountWrites(process);
  }
}

void HostedTask::DescribeRun(TaskEvent& end) const {
  end.set_is_requeued(true);
  end.set_changed_no_file(!self_saving_->HasChangedFiles(
      outputs_[0].size() + outputs_[1].size() - earlier_output_));
  end.set_saved_time(end.changed_no_file() ? 0 : Age().count());
}

}  // namespace ssi::tasks
