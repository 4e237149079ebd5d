#include "tasks/host/hosted_task.h"

#include <unistd.h>

#include <algorithm>

#include "batch/line_processes.h"
#include "job/processes.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "tasks/host/spawn_task.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kTimeToTerminate = 5s;
// For processes that outlive the command and hold its output, as with >(gzip).
constexpr Nanos kMaxLinger = 2s;
// A node that shuts down may signal a task before its host.
constexpr Nanos kShutdownSkew = 250ms;

}  // namespace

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
}

TaskEvent HostedTask::Event(TaskEvent::Kind kind) const {
  TaskEvent event;
  event.set_kind(kind);
  *event.mutable_id() = start_.id();
  event.set_started_at(start_.started_at());
  event.set_run_time(start_.run_time() +
                     (SystemClock().Monotonic() - began_).count());
  event.set_cpu_seconds(saved_cpu_seconds_);
  return event;
}

bool HostedTask::MayHaveCheckpoints() const {
  return context_.setup.has_saving() &&
         ::access(context_.run.Checkpoints(start_.id().task()).c_str(), F_OK) ==
             0;
}

// ---- starting ---------------------------------------------------------------

void HostedTask::Start(const std::vector<unsigned>& cpus) {
  context_.record(Event(TaskEvent::STARTED));
  if (context_.setup.has_saving() && !context_.can_save) {
    RefreshPath(context_.run.Saved());
    if (MayHaveCheckpoints()) {
      SetVerdict(TaskEvent::UNFIT, context_.can_save.error().message);
      Finish();
      return;
    }
  }
  if (const Status launched = Launch(cpus); !launched) {
    SetVerdict(TaskEvent::INTERRUPTED, launched.error().message);
    state_ = State::kExited;
    linger_.Start(1s, [this] { Finish(); });  // the shortage may pass
  } else if (context_.setup.timeout() > 0) {
    limit_.Start(Nanos(context_.setup.timeout() - start_.run_time()), [this] {
      if (state_ < State::kExited) {
        SetVerdict(TaskEvent::TIMED_OUT, "");
        Signal(SIGTERM);
        KillAfter(kTimeToTerminate);
      }
    });
  }
}

std::string HostedTask::Marker() const {
  return fmt::format("SSI_TASK={}", start_.id().task());
}

TaskRelay::Spec HostedTask::SpecFor(const std::vector<unsigned>& cpus) const {
  const BatchSetup& setup = context_.setup;
  TaskRelay::Spec spec;
  spec.command.assign(setup.command().begin(), setup.command().end());
  if (spec.command.empty()) {
    spec.command = {setup.shell(), "-c", start_.script()};
  }
  spec.environment = context_.environment;
  spec.environment.push_back(Marker());
  spec.cpus = cpus;
  if (context_.can_save) {
    spec.checkpoints = CheckpointOptionsOf(setup.saving());
    spec.checkpoints.directory = context_.run.Checkpoints(start_.id().task());
    spec.programs = context_.run.Programs();
    spec.real_directories = context_.real_directories;
  }
  return spec;
}

Status HostedTask::Launch(const std::vector<unsigned>& cpus) {
  TaskRelay::Spec spec = SpecFor(cpus);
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
    SSI_ASSIGN(relay_, TaskRelay::Start(context_.loop, spec, RelayHooks()));
    child_ = relay_->child();
  } else {
    SSI_ASSIGN(child_, SpawnTask(spec));
    OnRunning({});
  }
  return {};
}

TaskRelay::Hooks HostedTask::RelayHooks() {
  TaskRelay::Hooks hooks;
  hooks.on_started = [this](const TaskRelay::StreamOffsets& offsets) {
    TaskEvent event = Event(TaskEvent::RUNNING);
    event.add_output()->set_end(offsets[STDOUT_FILENO]);
    event.add_output()->set_end(offsets[STDERR_FILENO]);
    context_.record(event);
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
    context_.record(Event(TaskEvent::CHECKPOINTED));
  };
  hooks.on_notice = [this](const std::string& text) {
    context_.Notify(TaskNotice::WARNING, start_.id().task(), text);
  };
  hooks.on_ended = [this](const TaskRelay::End& end) {
    OnRelayEnded(end);
  };
  return hooks;
}

void HostedTask::OnRunning(const TaskRelay::StreamOffsets& offsets) {
  state_ = State::kRunning;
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
  if (signalled_) {
    return Fail(ErrorCode::kGone, "it has been asked to terminate");
  }
  context_.lease.AwaitValid();
  TaskRelay::StreamOffsets offsets{input_ ? input_->Suspend() : 0};
  SSI_ASSIGN(offsets[STDOUT_FILENO], outputs_[0].Settle());
  SSI_ASSIGN(offsets[STDERR_FILENO], outputs_[1].Settle());
  SSI_TRY(context_.sync_log());
  saved_cpu_seconds_ = Usage().cpu_seconds();
  return offsets;
}

void HostedTask::Checkpoint() {
  const auto answer = [this](const Result<unsigned>& number) {
    context_.Notify(number ? TaskNotice::CHECKPOINT : TaskNotice::NOT_SAVED,
                    start_.id().task(), number ? "" : number.error().message,
                    number.value_or(0));
  };
  if (!context_.can_save) {
    answer(std::unexpected(context_.can_save.error()));
  } else if (state_ < State::kExited) {
    relay_->Checkpoint(answer);
  }
}

void HostedTask::SaveAndStop(const std::string& reason,
                             const std::function<void()>& failed) {
  const auto report = [this, failed](const Error& error) {
    context_.Notify(TaskNotice::NOT_SAVED, start_.id().task(), error.message);
    failed();
  };
  if (!context_.can_save) {
    report(context_.can_save.error());
  } else if (verdict_ != TaskEvent::EXITED) {
    failed();
  } else if (state_ < State::kExited) {
    reason_ = reason;
    relay_->SaveAndStop(report);
  }
}

TaskUsage HostedTask::Usage() const {
  TaskUsage usage;
  usage.set_task(start_.id().task());
  usage.set_seconds(InSeconds(SystemClock().Monotonic() - began_));
  if (child() == 0) {
    return usage;
  }
  const auto processes =
      relay_ ? relay_->Processes() : WithDescendants({child_});
  usage.set_pid(processes.empty() ? child_ : processes.front());
  for (const pid_t pid : processes) {
    if (const auto stat = StatFields::Read(HostPid{pid})) {
      // Fields 16 and 17 are for the children that it has reaped.
      const Nanos time = stat->user_time() + stat->system_time() +
                         stat->Time(16) + stat->Time(17);
      usage.set_cpu_seconds(usage.cpu_seconds() + InSeconds(time));
      usage.set_memory(usage.memory() + PrivateMemoryOf(HostPid{pid}));
    }
  }
  return usage;
}

// ---- ending -----------------------------------------------------------------

std::vector<pid_t> HostedTask::Processes() const {
  if (relay_) {
    return state_ < State::kExited ? relay_->Processes() : std::vector<pid_t>();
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
      std::ranges::count(kForAll, signal) > 0) {
    // The kernel discards SIGTSTP for an orphaned process group.
    Signal(signal == SIGTSTP ? SIGSTOP : signal);
  } else if (state_ == State::kRunning) {
    const auto processes = relay_ ? relay_->Processes() : std::vector{child_};
    if (!processes.empty()) {
      ::kill(processes.front(), signal);
    }
  }
}

void HostedTask::Signal(int signal) {
  const bool ends =
      verdict_ != TaskEvent::EXITED && signal != SIGSTOP && signal != SIGCONT;
  signalled_ = signalled_ || ends;
  if (relay_ && state_ < State::kExited && ends &&
      (signal == SIGKILL || state_ == State::kStarting)) {
    relay_->Kill();
    return;
  }
  std::vector<pid_t> targets = Processes();
  // A signal to the group also reaches a child that is just being forked.
  if (!relay_ && std::erase_if(targets, [this](pid_t pid) {
                   return ::getpgid(pid) == child_;
                 }) > 0) {
    targets.insert(targets.begin(), -child_);
  }
  for (const pid_t pid : targets) {
    ::kill(pid, signal);
    if (ends) {
      ::kill(pid, SIGCONT);
    }
  }
  if (signal == SIGKILL) {
    KillAfter(100ms);  // for those that were forked meanwhile
  }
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
  const bool saves = relay_ && state_ == State::kRunning &&
                     verdict_ == TaskEvent::EXITED &&
                     (signal == SIGTERM || signal == SIGHUP);
  SetVerdict(TaskEvent::CANCELLED, "");
  if (saves) {
    relay_->Checkpoint(
        [this, signal](const auto& /*number*/) { Signal(signal); });
  } else {
    Signal(signal);
  }
}

void HostedTask::Interrupt(const std::string& reason) {
  SetVerdict(TaskEvent::INTERRUPTED, reason);
  Signal(SIGKILL);
}

void HostedTask::OnChildExited(int wait_status) {
  if (relay_) {
    relay_->OnChildExited(wait_status);
  } else {
    OnExited(wait_status);
  }
}

void HostedTask::OnRelayEnded(const TaskRelay::End& end) {
  using Kind = TaskRelay::End::Kind;
  if (end.kind == Kind::kSaved) {
    SetVerdict(TaskEvent::SAVED, reason_);
  } else if (end.kind != Kind::kExited) {
    SetVerdict(
        end.kind == Kind::kUnfit ? TaskEvent::UNFIT : TaskEvent::INTERRUPTED,
        end.reason);
  }
  OnExited(end.wait_status);
}

void HostedTask::OnExited(int wait_status) {
  state_ = State::kExited;
  wait_status_ = wait_status;
  if (verdict_ == TaskEvent::EXITED &&
      (DiedOf(wait_status, SIGTERM) || DiedOf(wait_status, SIGKILL))) {
    linger_.Start(kShutdownSkew,
                  [this] { AwaitOtherProcesses(kShutdownSkew); });
  } else {
    AwaitOtherProcesses(0s);
  }
}

void HostedTask::AwaitOtherProcesses(Nanos waited) {
  const bool waits =
      verdict_ == TaskEvent::EXITED
          ? !relay_ && waited < kMaxLinger &&
                std::ranges::any_of(outputs_, &OutputPipe::HasWriters)
          : !Processes().empty();
  if (!waits) {
    if (!relay_ && !context_.setup.command().empty() &&
        std::ranges::any_of(outputs_, &OutputPipe::HasWriters)) {
      context_.Notify(TaskNotice::WARNING, start_.id().task(),
                      "it has left background processes, whose further output "
                      "is lost; wait for them, or redirect it");
    }
    Finish();
    return;
  }
  // A shell's background jobs ignore SIGINT.
  if (verdict_ != TaskEvent::EXITED && waited > 6 * kTimeToTerminate) {
    Signal(SIGKILL);
  }
  const Nanos pause = std::clamp<Nanos>(waited / 2, 1ms, 200ms);
  linger_.Start(pause,
                [this, total = waited + pause] { AwaitOtherProcesses(total); });
}

void HostedTask::AddOutput(TaskEvent& end) {
  const bool may_resume = KeepsCheckpoints(end) && MayHaveCheckpoints();
  if (may_resume && end.kind() == TaskEvent::CANCELLED &&
      !context_.setup.streams_output()) {
    return;  // it is printed in one piece when the task has ended
  }
  for (OutputPipe& pipe : outputs_) {
    auto output = pipe.Finish(may_resume);
    if (!output) {
      end.set_kind(TaskEvent::FAILED);
      end.set_text("its output is lost: " + output.error().message);
    }
    *end.add_output() = std::move(output).value_or(SpooledOutput());
  }
}

void HostedTask::Finish() {
  state_ = State::kOver;
  limit_.Stop();
  context_.lease.AwaitValid();
  TaskEvent end = Event(verdict_);
  end.set_text(reason_);
  end.set_wait_status(wait_status_);
  end.set_input(input_ ? input_->Suspend() : 0);
  if (EndsAttempt(verdict_)) {
    AddOutput(end);
  }
  end.set_has_saved_state(
      relay_ && (MayHaveCheckpoints() ||
                 std::ranges::any_of(end.output(), [](const auto& output) {
                   return output.end() > 0;
                 })));
  on_over_(end);
}

std::array<UniqueFd, 2> HostedTask::ReleasePipes() {
  std::array<UniqueFd, 2> pipes;
  for (std::size_t i = 0; i < pipes.size(); ++i) {
    const bool is_held = !relay_ && outputs_.at(i).HasWriters();
    UniqueFd pipe = outputs_.at(i).Release();
    if (is_held) {
      pipes.at(i) = std::move(pipe);
    }
  }
  return pipes;
}

}  // namespace ssi::tasks
