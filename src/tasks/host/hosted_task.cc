#include "tasks/host/hosted_task.h"

#include <unistd.h>

#include <algorithm>

#include "base/cpus.h"
#include "base/wording.h"
#include "process/procfs/processes.h"
#include "tasks/host/spawn_task.h"
#include "tasks/ports/port_option.h"
#include "tasks/ports/task_listener.h"

namespace ssi::tasks {

HostedTask::HostedTask(HostContext& context, StartTask start,
                       std::function<void(const TaskEvent&)> on_over)
    : context_(context),
      start_(std::move(start)),
      on_over_(std::move(on_over)),
      outputs_{OutputPipe(context, start_.id(), 0),
               OutputPipe(context, start_.id(), 1)},
      limit_(context.loop),
      linger_(context.loop) {
  if (start_.started_at() == 0) {
    start_.set_started_at(SystemClock().Real().count());
  }
  if (const RequeueSettings& settings = context.setup.requeue();
      context.setup.has_requeue()) {
    self_saving_.emplace(
        context.loop, RequeueOption{settings.signal(), Nanos(settings.notice()),
                                    settings.to_shell()});
  }
}

TaskEvent HostedTask::Event(TaskEvent::Kind kind) const {
  TaskEvent event;
  event.set_kind(kind);
  *event.mutable_id() = start_.id();
  event.set_started_at(start_.started_at());
  event.set_run_time(start_.run_time() + Age().count());
  event.set_job_id(start_.job_id());
  event.set_earlier_runs(start_.earlier_runs());
  event.set_cpu_seconds(saved_cpu_seconds_);
  event.set_total_cpu_seconds(
      start_.cpu_seconds() + std::max(saved_cpu_seconds_, reaped_cpu_seconds_));
  event.set_peak_memory(std::max(start_.peak_memory(), peak_memory_));
  event.set_time(SystemClock().Real().count());
  return event;
}

bool HostedTask::MayHaveCheckpoints() const {
  return context_.setup.has_saving() &&
         ::access(context_.run.Checkpoints(start_.id().task()).c_str(), F_OK) ==
             0;
}

SavedTask HostedTask::Saved() const {
  return context_.setup.has_saving()
             ? InspectSavedTask(context_.run.Checkpoints(start_.id().task()))
                   .value_or(SavedTask::kCheckpoint)
             : SavedTask::kNothing;
}

// ---- starting ---------------------------------------------------------------

void HostedTask::Start(const wire::Slot& slot) {
  context_.record(Event(TaskEvent::STARTED));
  if (context_.setup.has_saving() && !context_.can_save) {
    if (IsWorthKeeping(Saved())) {
      SetVerdict(TaskEvent::UNFIT, context_.can_save.error().message);
      Finish();
      return;
    }
    context_.run.Discard(start_.id().task());  // this start is not recorded
  }
  if (const Status launched = Launch(slot); !launched) {
    SetVerdict(launched.error().code == ErrorCode::kInvalid
                   ? TaskEvent::FAILED
                   : TaskEvent::INTERRUPTED,
               launched.error().message);
    state_ = State::kExited;
    linger_.Start(std::chrono::seconds(1),
                  [this] { Finish(); });  // the shortage may pass
  } else if (context_.setup.timeout() > 0) {
    AwaitTimeout();
  }
}

std::string HostedTask::Marker() const {
  return fmt::format("SSI_TASK={}", start_.id().task());
}

TaskRelay::Spec HostedTask::SpecFor(const wire::Slot& slot) const {
  const BatchSetup& setup = context_.setup;
  TaskRelay::Spec spec;
  spec.command.assign(setup.command().begin(), setup.command().end());
  if (spec.command.empty()) {
    spec.command = {setup.shell(), "-c", start_.script()};
  }
  // Pinning is on request only: other users' nodes may be on the same CPUs.
  if (setup.cpus() != 0) {
    spec.cpus =
        UsableCpus({slot.cpus().begin(), slot.cpus().end()}, AllowedCpus());
  }
  if (context_.can_save) {
    spec.checkpoints = CheckpointOptionsOf(setup.saving());
    spec.checkpoints.directory = context_.run.Checkpoints(start_.id().task());
    spec.checkpoints.longest_interval =
        LongestInterval(context_.allocation_length);
    if (start_.as_is()) {
      spec.checkpoints.restart = ChangedFiles::kRollBackSome;
    }
    spec.start_over = static_cast<TaskRelay::StartOver>(start_.start_over());
    spec.takes_checkpoint_zero = !setup.command().empty() ||
                                 start_.id().start() > 0 ||
                                 !context_.lines.AreShort();
    spec.programs = context_.run.Programs();
    spec.real_directories = context_.real_directories;
    spec.is_shielded = context_.in_allocation;
    spec.hold = &context_.lease.holds_tasks();
  }
  return spec;
}

Status HostedTask::Launch(const wire::Slot& slot) {
  TaskRelay::Spec spec = SpecFor(slot);
  const std::vector<unsigned> gpus(slot.gpus().begin(), slot.gpus().end());
  SSI_ASSIGN(const auto warnings, context_.jobs->Build(start_, gpus, spec));
  spec.environment.push_back(Marker());
  if (const BatchSetup& setup = context_.setup; setup.port() != 0) {
    // Lines that start together would all find the same port free.
    spec.port = port_ = FreePort(
        static_cast<std::uint16_t>(setup.command().empty() ? 0 : setup.port()));
    SetVariable(spec.environment, kPortVariable, std::to_string(port_));
  }
  for (const std::string& warning : warnings) {
    if (start_.run_time() == 0) {
      context_.Notify(TaskNotice::WARNING, start_.id().task(), warning);
    }
  }
  if (context_.setup.has_input()) {
    SSI_ASSIGN(Pipe pipe, MakePipe());
    SSI_TRY(SetNonBlocking(pipe.in.get(), true));
    input_.emplace(context_, start_.id().task(), std::move(pipe));
  }
  SSI_ASSIGN(const UniqueFd out, outputs_[0].Open());
  UniqueFd error;
  if (!context_.setup.merges_output()) {
    SSI_ASSIGN(error, outputs_[1].Open());
  }
  spec.streams = {input_ ? input_->task_end() : context_.null.get(), out.get(),
                  error.valid() ? error.get() : out.get()};
  if (context_.can_save) {
    SSI_ASSIGN(saved_, SavedRun::Start(context_.loop, spec, RelayHooks(),
                                       saves_, [this] { return Age(); }));
    child_ = relay().child();
  } else {
    SSI_ASSIGN(child_, SpawnTask(spec));
    saves_.OnRunning(Age(), /*is_restored=*/false);
    OnRunning(self_saving_ ? BeginRun() : TaskRelay::StreamOffsets());
  }
  environment_ = std::move(spec.environment);
  return {};
}

TaskRelay::Hooks HostedTask::RelayHooks() {
  TaskRelay::Hooks hooks;
  hooks.on_started = [this](const TaskRelay::StreamOffsets& offsets) {
    if (start_.id().start() > 0 && context_.in_allocation) {
      restore_cpu_seconds_ = Usage().cpu_seconds();
    }
    OnRunning(offsets);
  };
  hooks.settle_streams = [this] {
    return SettleStreams();
  };
  hooks.on_thawed = [this] {
    if (input_) {
      input_->Resume(input_->Suspend());
    }
  };
  hooks.on_checkpoint = [this](unsigned /*number*/) {
    changes_.OnSaved(saves_.saved_until(), relay().cost().pages);
    context_.save_rates.Learn(relay().cost());
    TaskEvent event = Event(TaskEvent::CHECKPOINTED);
    saves_.Describe(Age(), event);
    context_.record(event);
  };
  hooks.on_checkpoint_failed = [this](const std::string& reason) {
    context_.Notify(TaskNotice::CHECKPOINT_FAILED, start_.id().task(), reason);
  };
  hooks.on_unsavable = [this](const std::string& text) {
    context_.WarnOfObstacle(start_.id().task(), text);
  };
  hooks.on_notice = [this](const std::string& text) {
    context_.Notify(TaskNotice::WARNING, start_.id().task(), text);
  };
  hooks.on_detail = [this](const std::string& text) {
    context_.Notify(TaskNotice::DETAIL, start_.id().task(), text);
  };
  hooks.on_ended = [this](const TaskRelay::End& end) {
    OnRelayEnded(end);
  };
  return hooks;
}

void HostedTask::OnRunning(const TaskRelay::StreamOffsets& offsets) {
  const bool is_from_zero = saved_ && relay().HasCheckpointZero();
  if (context_.ContinuesOutput()) {
    TaskEvent event = Event(TaskEvent::RUNNING);
    event.add_output()->set_end(offsets[STDOUT_FILENO]);
    event.add_output()->set_end(offsets[STDERR_FILENO]);
    event.set_has_started_over(saved_ && relay().HasStartedOver());
    event.set_is_from_zero(is_from_zero);
    context_.record(event);
  }
  state_ = State::kRunning;
  if (saved_ && !is_from_zero) {
    unsaved_limit_.Start(LineLengths::kLongestUnsaved, [this] {
      if (IsRunning() && !IsBeingStopped() && Saved() == SavedTask::kNothing) {
        context_.lines.Add(Age());
        saved_->CheckpointInTurn();
      }
    });
  }
  for (std::size_t i = 0; i < outputs_.size(); ++i) {
    if (const Status begun = outputs_.at(i).Begin(offsets.at(i + 1)); !begun) {
      SetVerdict(TaskEvent::FAILED, begun.error().message);
      Signal(SIGKILL);
      return;
    }
  }
  FollowOutput();
  if (input_) {
    input_->Resume(offsets[STDIN_FILENO]);
  }
}

void HostedTask::FollowOutput() {
  for (int i = 0; i < 2 && state_ != State::kStarting; ++i) {
    outputs_.at(static_cast<std::size_t>(i))
        .Follow(i < start_.received_size() ? std::optional(start_.received(i))
                                           : std::nullopt);
  }
}

// ---- while it runs ----------------------------------------------------------

void HostedTask::OnHomeGone() {
  start_.clear_received();
  FollowOutput();
}

void HostedTask::OnCommand(const TaskCommand& command) {
  switch (command.what_case()) {
    case TaskCommand::kSignal:
      if (is_stopped_ || !command.only_if_stopped()) {
        PassOn(command.signal());
      }
      is_stopped_ = command.signal() == SIGSTOP ||
                    (is_stopped_ && command.signal() != SIGCONT);
      break;
    case TaskCommand::kCancel:
      Cancel(command.cancel());
      break;
    case TaskCommand::kCancelAlone:
      CancelAlone();
      break;
    case TaskCommand::kCheckpoint:
      Checkpoint();
      break;
    case TaskCommand::kSaveAndStop:
      SaveAndStop(command.save_and_stop(), [] {});
      break;
    case TaskCommand::kFollow:
      start_.set_number(command.follow().number());
      *start_.mutable_received() = command.follow().received();
      FollowOutput();
      if (input_) {
        input_->OnReconnected();
      }
      break;
    case TaskCommand::kPrinted:
      outputs_.at(command.printed().stream() % 2)
          .OnPrinted(command.printed().offset());
      break;
    case TaskCommand::kCloseStream:
      outputs_.at(command.close_stream() % 2).Release();
      break;
    case TaskCommand::kInput:
      if (input_) {
        input_->OnInput(command.input());
      }
      break;
    case TaskCommand::kFail:
      SetVerdict(TaskEvent::FAILED, command.fail());
      Signal(SIGKILL);
      break;
    case TaskCommand::WHAT_NOT_SET:
      break;
  }
}

Result<TaskRelay::StreamOffsets> HostedTask::SettleStreams() {
  InterruptIfSignalled();
  if (signalled_ || (context_.WasSignalled() && relay().HasPendingSigterm())) {
    return Fail(ErrorCode::kGone, "it has been asked to terminate");
  }
  context_.lease.AwaitValid();
  TaskRelay::StreamOffsets offsets{input_ ? input_->Suspend() : 0};
  SSI_ASSIGN(offsets[STDOUT_FILENO], outputs_[0].Settle());
  SSI_ASSIGN(offsets[STDERR_FILENO], outputs_[1].Settle());
  SSI_TRY(context_.sync_log());
  saved_cpu_seconds_ = Usage().cpu_seconds();
  NoteCpuUse(saved_cpu_seconds_);
  return offsets;
}

// Starting a program, saving it, or polling in a shell takes some time too.
void HostedTask::NoteCpuUse(double cpu_seconds) {
  constexpr double kIdleShare = 0.01;
  was_idle_ =
      cpu_seconds - restore_cpu_seconds_ < kIdleShare * InSeconds(Age());
}

void HostedTask::Checkpoint() {
  const auto answer = [this](const Result<unsigned>& number) {
    context_.Notify(number ? TaskNotice::CHECKPOINT : TaskNotice::NOT_SAVED,
                    start_.id().task(), number ? "" : number.error().message,
                    number.value_or(0),
                    number ? relay().cost().pause : Nanos(0));
  };
  if (!context_.can_save) {
    answer(std::unexpected(context_.can_save.error()));
  } else if (state_ < State::kExited) {
    relay().Checkpoint(answer);
  }
}

void HostedTask::Tick() {
  constexpr Nanos kFullDiskLimit = std::chrono::minutes(10);
  if (state_ != State::kRunning || verdict_ != TaskEvent::EXITED) {
    return;
  }
  for (const OutputPipe& pipe : outputs_) {
    if (const auto why = pipe.WhyBlockedFor(kFullDiskLimit); !why.empty()) {
      SetVerdict(
          TaskEvent::FAILED,
          fmt::format("its output cannot be stored ({}): make room, and {}",
                      why, AdviceFor(Remedy::kResume)));
      Signal(SIGKILL);
      return;
    }
  }
  if (saved_) {
    saved_->CheckpointIfDue(context_.short_task_time);
  }
}

void HostedTask::SaveAndStop(const std::string& reason,
                             const std::function<void()>& failed) {
  const auto report = [this, failed](const Error& error) {
    context_.Notify(TaskNotice::NOT_SAVED, start_.id().task(), error.message);
    failed();
  };
  if (context_.setup.has_requeue()) {
    GiveNotice(reason);
  } else if (!context_.can_save) {
    saves_.OnFailed(Age(), context_.can_save.error().message);
    report(context_.can_save.error());
  } else if (verdict_ != TaskEvent::EXITED) {
    failed();
  } else if (state_ < State::kExited) {
    reason_ = reason;
    ++stops_asked_;
    saved_->SaveAndStop([this, report](const Error& error) {
      --stops_asked_;
      report(error);
    });
  }
}

std::uint64_t HostedTask::BytesToSave() const {
  return saved_ ? saved_->BytesToSave() : Usage().memory();
}

Nanos HostedTask::TimeToSave(std::uint64_t bytes) const {
  return context_.save_rates.TimeFor(bytes, changes_.NewBytes(Age(), bytes));
}

OutputAnswer HostedTask::ReadOutput(const OutputQuery& query) const {
  OutputAnswer answer;
  for (int i = 0; i < std::min(query.offsets_size(), 2); ++i) {
    *answer.add_parts() =
        outputs_.at(static_cast<std::size_t>(i)).Read(query.offsets(i));
  }
  return answer;
}

std::vector<pid_t> HostedTask::Tree() const {
  if (child() == 0) {
    return {};
  }
  return saved_ ? relay().Processes() : WithDescendants({child_});
}

TaskUsage HostedTask::Usage() const {
  TaskUsage usage;
  usage.set_task(start_.id().task());
  usage.set_seconds(InSeconds(Age()));
  if (child() == 0) {
    return usage;
  }
  const auto processes = Tree();
  usage.set_pid(processes.empty() ? child_ : processes.front());
  const ProcessUsage used = saved_ ? saved_->Usage() : UsageOf(processes);
  usage.set_cpu_seconds(used.cpu_seconds);
  usage.set_memory(used.memory);
  peak_memory_ = std::max(peak_memory_, usage.memory());
  return usage;
}

}  // namespace ssi::tasks
