#include "tasks/runs/saved_run.h"

#include <csignal>

#include "base/wording.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/space/containers.h"
#include "tasks/messages.h"

namespace ssi::tasks {

Result<std::unique_ptr<SavedRun>> SavedRun::Start(Loop& loop,
                                                  const TaskRelay::Spec& spec,
                                                  TaskRelay::Hooks hooks,
                                                  SaveHistory& history,
                                                  std::function<Nanos()> age) {
  auto run =
      std::make_unique<SavedRun>(std::move(hooks), history, std::move(age));
  run->every_ = Nanos(SettingsOf(spec.checkpoints, std::nullopt).every());
  SSI_ASSIGN(run->relay_, TaskRelay::Start(loop, spec, run->RecordingHooks()));
  return run;
}

TaskRelay::Hooks SavedRun::RecordingHooks() {
  TaskRelay::Hooks hooks = hooks_;
  hooks.on_started = [this](const TaskRelay::StreamOffsets& offsets) {
    history_.OnRunning(age_(),
                       relay_->IsShielded() && !relay_->HasCheckpointZero());
    hooks_.on_started(offsets);
  };
  hooks.settle_streams = [this] {
    history_.OnFrozen(age_());
    frozen_memory_ = Usage().memory;
    return hooks_.settle_streams();
  };
  hooks.on_thawed = [this] {
    frozen_memory_.reset();
    if (hooks_.on_thawed) {
      hooks_.on_thawed();
    }
  };
  hooks.on_checkpoint = [this](unsigned number) {
    history_.OnSaved(age_());
    hooks_.on_checkpoint(number);
  };
  return hooks;
}

void SavedRun::CheckpointIfDue(Nanos short_task_time) {
  const auto is_due = [&](std::uint64_t bytes) {
    return age_() >= history_.NextCheckpoint(every_, bytes, short_task_time)
                         .value_or(Nanos::max());
  };
  if (is_due(0) && is_due(BytesToSave())) {  // the first test is cheaper
    CheckpointInTurn();
  }
}

void SavedRun::CheckpointInTurn() {
  if (std::exchange(awaits_turn_, true)) {
    return;
  }
  const auto on_done = [this](const Result<unsigned>& number) {
    awaits_turn_ = false;
    if (number || number.error().message == checkpoint::kContainerStarts) {
      return;
    }
    hooks_.on_checkpoint_failed(number.error().message);
    if (history_.OnFailed(age_(), number.error().message)) {
      hooks_.on_unsavable(fmt::format("the {} cannot be saved at present: {}",
                                      JobWord(), number.error().message));
    }
  };
  relay_->Checkpoint(on_done, TaskRelay::When::kInTurn);
}

void SavedRun::SaveAndStop(std::function<void(const Error&)> failed) {
  relay_->SaveAndStop([this, failed = std::move(failed)](const Error& error) {
    history_.OnFailed(age_(), error.message);
    failed(error);
  });
}

bool SavedRun::IsExposedToSigterm(int wait_status) const {
  return !relay_->IsShielded() || WasTerminated(wait_status);
}

ProcessUsage SavedRun::Usage() const {
  ProcessUsage usage = UsageOf(relay_->Processes());
  usage.memory = frozen_memory_.value_or(usage.memory);
  return usage;
}

std::uint64_t SavedRun::BytesToSave() const {
  return Usage().memory + relay_->PrivateFileSize();
}

void SavedRun::Signal(pid_t process, int signal) {
  signal == SIGTERM || signal == SIGCONT ? ::sigqueue(process, signal, {})
                                         : ::kill(process, signal);
}

bool WasTerminated(int wait_status) {
  return DiedOf(wait_status, SIGTERM) || DiedOf(wait_status, SIGKILL);
}

std::string AdviceToSaveItself() {
  return fmt::format(
      "if the program writes checkpoints of its own, as most do that use a "
      "GPU, {}: it then gets a signal in time, and its files are never rolled "
      "back",
      AdviceFor(Remedy::kSaveItself));
}

}  // namespace ssi::tasks
