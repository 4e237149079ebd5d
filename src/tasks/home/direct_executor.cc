#include "tasks/home/direct_executor.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/paths.h"
#include "base/routine_timer.h"
#include "base/wording.h"
#include "tasks/batch/outcome.h"
#include "tasks/home/batch_setup.h"
#include "tasks/home/job_ids.h"
#include "tasks/home/line_warnings.h"
#include "tasks/home/rehearsal.h"
#include "tasks/home/reporter.h"
#include "tasks/home/requeued_runs.h"
#include "tasks/home/run.h"
#include "tasks/home/service.h"
#include "tasks/home/task_requests.h"
#include "tasks/home/task_streams.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"
#include "tasks/runs/checkpoint_record.h"
#include "tasks/runs/failed_checkpoints.h"
#include "tasks/runs/space_forecast.h"

namespace ssi::tasks {

namespace {

// Lines that are set aside because the nodes with room cannot run them.
constexpr std::size_t kMaxSetAside = 256;

class DirectExecutor final : public batch::Executor {
 public:
  DirectExecutor(Loop& loop, Client& client, Options options);

  Status Start() override;
  void StartMore() override;
  void Cancel(int signal) override;
  void Signal(int signal) override;
  void OnNodes(const Result<wire::NodesResponse>& nodes) override;
  [[nodiscard]] std::size_t Capacity() const override {
    return workers_.Capacity();
  }
  void Describe(wire::BatchStatus& status) const override;
  void DescribeTask(std::uint64_t serial, accounting::Task& record) override {
    requests_.DescribeTask(serial, record);
  }
  [[nodiscard]] bool Idle() override;
  void Close() override;

 private:
  enum class Phase : std::uint8_t {
    kWorking,
    kCancelling,
    kAbandoning,  // no longer waits for nodes that are unreachable
  };

  Result<std::shared_ptr<SharingCheck>> CheckSharing();

  void Dispatch();
  void FillSlots(Worker& worker);
  [[nodiscard]] bool MayStart() const;
  [[nodiscard]] bool HasWaitingWork() const {
    return client_.Startable() + tasks_.waiting().size() > 0;
  }
  [[nodiscard]] std::size_t Startable() const;
  DirectTask* TakeLine();
  bool FailIfPurged(DirectTask& task);
  void StartOn(Worker& worker, DirectTask& task);
  void Review(DirectTask& task);

  void OnReady(Worker& worker, const Welcome& welcome);
  void OnEvent(Worker& worker, const TaskEvent& event);
  void OnStartEnded(const Worker& worker, DirectTask& task,
                    const TaskEvent& end);
  void RecordCheckpoints(DirectTask& task, const TaskEvent& event);
  void ForecastSpace(const TaskEvent& event);
  void OnInherited(const Worker& worker, const TaskEvent& started);
  void OnMessage(const Worker& worker, const ToHome& message);
  DirectTask* RunningOn(const Worker& worker, std::uint64_t id);
  bool CancelLine(std::uint64_t serial);
  void CancelAlone(DirectTask& task);
  void Abandon(const Worker& worker);
  void NoteResult(DirectTask& task, const TaskEvent& end,
                  const batch::TaskResult& result);
  void End(DirectTask& task, TaskEvent end);
  void EndHere(DirectTask& task, TaskEvent::Kind kind, int signal,
               const std::string& text = "");

  Client& client_;
  Options options_;
  CallerPaths caller_;
  Worker::Context context_;
  Phase phase_ = Phase::kWorking;
  int cancel_signal_ = 0;
  bool may_be_stopped_ = false;  // by Ctrl-Z
  JobIds job_ids_;
  TaskTable tasks_;
  WorkerSet workers_;
  NodeHealth health_;
  Triage triage_{options_, tasks_, workers_, health_};
  FailedCheckpoints failed_{context_.run};
  CheckpointRecord record_{client_, context_.run};
  RequeuedRuns requeued_{context_.run};
  SpaceForecast space_{context_.run, options_.checkpoints};
  Reporter reporter_;
  TaskRequests requests_;
  TaskStreams streams_;
  LineWarnings warnings_;
  std::optional<PathRefresh> refresh_;
  std::optional<Rehearsal> rehearsal_;
  std::optional<Service> service_;
  std::weak_ptr<SharingCheck> check_;
  Later later_;
  bool is_awaited_ = false;  // Idle() has last returned false
  bool dispatch_is_due_ = false;
};

DirectExecutor::DirectExecutor(Loop& loop, Client& client, Options options)
    : client_(client),
      options_(std::move(options)),
      context_{.loop = loop},
      workers_(context_, options_,
               std::bind_front(&Reporter::OnRefused, &reporter_)),
      reporter_(client, options_, workers_, triage_),
      requests_(
          context_, options_, tasks_, workers_,
          {[this](DirectTask& task, int signal) {
             EndHere(task, TaskEvent::EXITED, signal);
           },
           std::bind_front(&DirectExecutor::CancelLine, this),
           [this](const DirectTask& task) { return reporter_.WaitsFor(&task); },
           [this](const wire::NodesResponse& nodes) {
             workers_.OnNodes(nodes);
           }}),
      streams_(loop, options_, context_.setup,
               {[this](std::uint64_t id, TaskCommand command) {
                  if (const DirectTask* task = tasks_.Find(id)) {
                    Command(workers_, *task, std::move(command));
                  }
                },
                [this](std::uint64_t id, const std::string& text) {
                  if (DirectTask* task = tasks_.Find(id)) {
                    reporter_.Warn(*task, text);
                  }
                },
                [this] { client_.OnIdle(); }}),
      warnings_(caller_,
                !options_.checkpoints.directory.empty() && !options_.requeue),
      later_(loop) {
  options_.request.Describe(context_.request);
  if (options_.requeue) {
    context_.request.set_notice_seconds(InSeconds(options_.requeue->notice));
  }
  context_.check_sharing = [this] {
    return CheckSharing();
  };
  context_.on_event = std::bind_front(&DirectExecutor::OnEvent, this);
  context_.on_message = std::bind_front(&DirectExecutor::OnMessage, this);
  context_.on_ready = std::bind_front(&DirectExecutor::OnReady, this);
  context_.may_be_suspended =
      std::bind_front(&WorkerSet::MayBeSuspended, &workers_);
  context_.on_change = [this] {
    Rouse(context_.loop);
    StartMore();
  };
}

Status DirectExecutor::Start() {
  SSI_ASSIGN(caller_, CallerPaths::Read());
  refresh_.emplace(caller_.working_directory, caller_.home);
  SSI_TRY(requests_.Register(HasEarlierRun(client_)));
  if (options_.port) {
    service_.emplace(context_, *options_.port, tasks_, workers_,
                     std::bind_front(&Client::Say, &client_));
    SSI_TRY(service_->Listen());
  }
  SSI_ASSIGN(context_.run, OpenRun(client_, options_, caller_));
  context_.setup = DescribeBatch(options_, caller_, context_.run);
  context_.setup.set_has_input(streams_.has_input());
  if (options_.rehearsal > Nanos(0)) {
    rehearsal_.emplace(context_.loop, client_, options_, [this] {
      TaskCommand command;
      command.set_save_and_stop("--rehearse");
      return !tasks_.all().empty() &&
             Command(workers_, tasks_.all().begin()->second, command);
    });
  }
  failed_.Load();
  SSI_TRY(workers_.Inherit());
  StartMore();
  return {};
}

Result<std::shared_ptr<SharingCheck>> DirectExecutor::CheckSharing() {
  auto check = check_.lock();
  if (!check) {
    SSI_TRY(MakeMissingDirectories(
        context_.run.path()));  // it may have been removed
    SSI_ASSIGN(check, SharingCheck::Begin(caller_, context_.run.path()));
    check_ = check;
  }
  return check;
}

// ---- starting tasks ---------------------------------------------------------

void DirectExecutor::StartMore() {
  if (!std::exchange(dispatch_is_due_, true)) {
    later_.Call([this] {
      dispatch_is_due_ = false;
      Dispatch();
    });
  }
}

bool DirectExecutor::MayStart() const {
  return phase_ == Phase::kWorking && !options_.only_collects &&
         workers_.AreTasksKnown() && !triage_.HasStrayTasks() &&
         !(rehearsal_ && rehearsal_->is_over());
}

std::size_t DirectExecutor::Startable() const {
  return tasks_.waiting().size() < kMaxSetAside && triage_.AdmitsLines()
             ? client_.Startable()
             : 0;
}

DirectTask* DirectExecutor::TakeLine() {
  auto line = Startable() > 0 ? client_.Take() : std::nullopt;
  if (!line) {
    return nullptr;
  }
  for (const std::string& warning : warnings_.Check(*line)) {
    client_.Say(warning);
  }
  DirectTask& task = tasks_.Add(*std::move(line));
  task.taken_at = SystemClock().Monotonic();
  if (options_.requeue) {
    requeued_.OnAttempt(task);
  }
  const auto revived =
      failed_.OnAttempt(task.task.id, options_.from_checkpoint);
  if (!revived) {
    EndHere(task, TaskEvent::FAILED, 0, revived.error().message);
    return nullptr;
  }
  task.has_checkpoint = *revived;
  const bool is_void = record_.TakeVoid(task.task.id);
  record_.OnAttempt(task.task.id, task.task.attempt, options_.from_checkpoint);
  if (is_void) {
    reporter_.OnStartedOver(task);
    reporter_.Warn(task,
                   "it starts again from the beginning, over its files, since "
                   "it could not be saved");
  } else if (options_.from_checkpoint && task.task.attempt > 0 &&
             client_.CheckpointStateOf(task.task.id) ==
                 batch::CheckpointState::kNone) {
    reporter_.Warn(task, "it has no checkpoint, and starts from the beginning");
  }
  return FailIfPurged(task) ? nullptr : &task;
}

// Returns whether the task has ended.
bool DirectExecutor::FailIfPurged(DirectTask& task) {
  if (!record_.IsLost(task.task.id)) {
    return false;
  }
  if (!options_.start_over) {
    EndHere(task, TaskEvent::FAILED, 0, record_.WhyLost());
    return true;
  }
  record_.Forget(task.task.id);
  task.has_checkpoint = false;
  task.must_start_over = true;
  reporter_.OnStartedOver(task);
  return false;
}

void DirectExecutor::FillSlots(Worker& worker) {
  while (worker.FreeSlots() > 0 && MayStart() &&
         !workers_.IsGivenUp(worker.node())) {
    DirectTask* task = triage_.NextFor(worker.node());
    task = task != nullptr ? task : TakeLine();
    if (task == nullptr) {
      break;
    }
    if (triage_.MayStartOn(*task, worker.node())) {
      StartOn(worker, *task);
    }
  }
}

void DirectExecutor::Dispatch() {
  if (MayStart() && !options_.command.empty()) {
    TakeLine();  // so that ssictl shows it while it waits
  }
  if (service_) {
    service_->Update();
  }
  for (const auto& worker : workers_.all()) {
    if (phase_ == Phase::kAbandoning &&
        worker->state() == Worker::State::kUnreachable) {
      Abandon(*worker);
    }
    FillSlots(*worker);
  }
  for (DirectTask* task :
       std::vector(tasks_.waiting().begin(), tasks_.waiting().end())) {
    Review(*task);
  }
  const std::size_t lines = Startable();
  const std::size_t waiting = MayStart() ? lines + tasks_.waiting().size() : 0;
  workers_.Adjust(waiting, [&](const std::string& node) {
    return waiting == 0 ? 0 : lines + triage_.CountFor(node);
  });
  if (const auto reason =
          MayStart() && HasWaitingWork() ? triage_.WhyBatchFails() : "";
      !reason.empty()) {
    client_.OnFailure({ErrorCode::kDenied, reason});
  }
  if (is_awaited_ && Idle()) {
    client_.OnIdle();
  }
}

void DirectExecutor::StartOn(Worker& worker, DirectTask& task) {
  if (const std::string path =
          UnsharedPathOf(task.task.line, caller_, worker.unshared());
      !path.empty()) {
    task.unfit.Exclude(worker.node(), "it does not share " + path);
    return;
  }
  if (task.id.start() > 0 && FailIfPurged(task)) {
    return;
  }
  if (!worker.cannot_save().empty()) {
    record_.ForgetIfWorthless(task.task.id);
  }
  if (task.job_id == 0 && worker.needs_job_ids()) {
    task.job_id = job_ids_.Next();
  }
  StartTask start = task.NextStart();
  start.set_shares_tmpdir(worker.shares_tmpdir());
  start.set_as_is(options_.as_is && !task.has_run);
  start.set_number(requests_.NumberOf(task));
  if (LiveOutput* output = streams_.OutputOf(task.task.id)) {
    output->Restart();
    output->Describe(start);
  }
  const auto script = ScriptOf(task.task, context_.run);
  start.set_script(script.value_or(""));
  if (const Status sent =
          script ? worker.Start(start) : std::unexpected(script.error());
      !sent) {
    EndHere(task, TaskEvent::FAILED, 0, sent.error().message);
    return;
  }
  tasks_.OnStarted(task, worker.id(), worker.node());
  const Nanos now = SystemClock().Real();
  task.Record(task.EndEvent(TaskEvent::STARTED, now), worker.node(), now);
  failed_.NoteRunning(tasks_.all().size() - tasks_.waiting().size());
  task.progress.OnStarted(workers_.pools().TermsOf(worker.node()),
                          SystemClock().Monotonic());
  reporter_.Note(task, (task.has_checkpoint ? "resumed on " : "started on ") +
                           worker.node());
  if (rehearsal_) {
    rehearsal_->OnStarted(worker.node(), worker.cannot_save());
  }
}

// Decides whether a task goes on waiting.
void DirectExecutor::Review(DirectTask& task) {
  requests_.CheckTarget(task);
  if (phase_ != Phase::kWorking) {
    EndHere(task, TaskEvent::CANCELLED, cancel_signal_);
  } else if (options_.only_collects && workers_.AreTasksKnown()) {
    client_.PutBack(task.task.id);
    tasks_.Remove(task.task.id);
  } else if (const auto reason = triage_.Review(task); !reason.empty()) {
    EndHere(task, TaskEvent::FAILED, 0, reason);
  }
}

// ---- news from the hosts ----------------------------------------------------

DirectTask* DirectExecutor::RunningOn(const Worker& worker, std::uint64_t id) {
  DirectTask* task = tasks_.Find(id);
  return task != nullptr && task->state == DirectTask::State::kRunning &&
                 task->host == worker.id()
             ? task
             : nullptr;
}

// Repeats what the host may have missed while it was unreachable.
void DirectExecutor::OnReady(Worker& worker, const Welcome& welcome) {
  reporter_.OnReady(worker, welcome, caller_);
  for (const auto& [id, start] : worker.running()) {
    ToHost message;
    TaskCommand& command = *message.mutable_command();
    command.set_task(id);
    DirectTask* task = RunningOn(worker, id);
    if (task == nullptr) {
      client_.Say(
          fmt::format("killing a task on {} whose line is no longer to be run",
                      worker.node()));
      command.set_cancel(SIGKILL);
      worker.Send(message);
      continue;
    }
    requests_.OnReconnected(*task);
    command.mutable_follow()->set_number(requests_.NumberOf(*task));
    if (const LiveOutput* output = streams_.OutputOf(id)) {
      output->Describe(*command.mutable_follow());
    }
    worker.Send(message);
    if (phase_ != Phase::kWorking || may_be_stopped_ || worker.is_inherited()) {
      command.set_only_if_stopped(phase_ == Phase::kWorking);
      phase_ == Phase::kWorking ? command.set_signal(SIGCONT)
                                : command.set_cancel(cancel_signal_);
      worker.Send(message);
    }
    if (task->is_cancelled) {
      command.set_cancel_alone(true);
      worker.Send(message);
    }
  }
}

// The logs are read in any order, and the latest start counts.
void DirectExecutor::OnInherited(const Worker& worker,
                                 const TaskEvent& started) {
  const StartId& id = started.id();
  DirectTask* task = tasks_.Find(id.task());
  if (task == nullptr) {
    auto line = client_.Reclaim(id.task(), id.attempt());
    task = line ? &tasks_.Add(*std::move(line)) : nullptr;
  }
  if (task != nullptr && task->IsSupersededBy(id)) {
    task->id = id;
    task->job_id = started.job_id();
    task->runs = task->inherited_runs = started.earlier_runs();
    task->started_at = Nanos(started.started_at());
    task->run_time = Nanos(started.run_time());
    tasks_.OnStarted(*task, worker.id(), worker.node());
  }
}

void DirectExecutor::RecordCheckpoints(DirectTask& task,
                                       const TaskEvent& event) {
  const std::uint64_t id = task.task.id;
  if (event.is_from_zero() || event.kind() == TaskEvent::CHECKPOINTED) {
    record_.OnSaved(id);
  } else if (event.has_started_over()) {
    record_.Forget(id);
  } else if (event.kind() == TaskEvent::INTERRUPTED) {
    const SavedTask saved = record_.OnInterrupted(id);
    task.has_zero = IsZero(saved);
    // An earlier ssirun may have seen its last save.
    task.has_checkpoint =
        saved != SavedTask::kVoid &&
        (task.has_checkpoint || saved == SavedTask::kCheckpoint);
    if (saved == SavedTask::kVoid) {
      task.progress.VoidCheckpoints();
    }
  }
}

void DirectExecutor::ForecastSpace(const TaskEvent& event) {
  if (rehearsal_ || (event.kind() != TaskEvent::CHECKPOINTED &&
                     event.kind() != TaskEvent::SAVED)) {
    return;
  }
  const std::size_t begun = tasks_.all().size();
  const std::size_t at_once =
      std::clamp(workers_.FullCapacity(), begun, begun + client_.Startable());
  if (const auto news = space_.OnImage(event.id().task(), at_once);
      !news.empty()) {
    client_.Say(news);
  }
}

void DirectExecutor::OnEvent(Worker& worker, const TaskEvent& event) {
  if (event.kind() != TaskEvent::CHECKPOINTED) {
    Rouse(context_.loop);
  }
  StartMore();
  if (event.kind() == TaskEvent::STARTED) {
    OnInherited(worker, event);
  }
  if (DirectTask* known = tasks_.Find(event.id().task());
      known != nullptr && known->id.attempt() == event.id().attempt()) {
    known->Record(event, worker.node(), SystemClock().Real());
  }
  DirectTask* task = RunningOn(worker, event.id().task());
  if (event.kind() == TaskEvent::STARTED || task == nullptr ||
      !IsSameStart(task->id, event.id())) {
    return;
  }
  if (event.has_started_over()) {
    reporter_.OnStartedOver(*task);
  }
  task->Account(event);
  RecordCheckpoints(*task, event);
  ForecastSpace(event);
  triage_.OnEvent(*task, worker, event);
  if (rehearsal_) {
    rehearsal_->OnEvent(event, context_.run);
  }
  // What an earlier ssirun has cancelled is not done.
  const bool is_result =
      EndsAttempt(event.kind()) &&
      (event.kind() != TaskEvent::CANCELLED || phase_ != Phase::kWorking);
  if (is_result) {
    // The host has done this, unless it died in between.
    if (event.has_saved_state() && worker.state() != Worker::State::kReady) {
      context_.run.Dispose(event);
    }
    End(*task, event);
  } else if (EndsStart(event.kind())) {
    OnStartEnded(worker, *task, event);
  } else if (event.kind() == TaskEvent::RUNNING) {
    requests_.OnResumed(*task);
    if (LiveOutput* output = streams_.OutputOf(task->task.id)) {
      output->OnRunning(event, /*repeats=*/!options_.requeue);
    }
  }
}

void DirectExecutor::OnStartEnded(const Worker& worker, DirectTask& task,
                                  const TaskEvent& end) {
  tasks_.Requeue(task, end);
  requests_.OnStartEnded(task, end);
  if (task.is_cancelled) {
    CancelAlone(task);
  } else if (const auto reason =
                 worker.is_inherited() ? "" : triage_.Review(task);
             !reason.empty()) {
    EndHere(task, TaskEvent::FAILED, 0, reason);
  } else if (phase_ == Phase::kWorking) {
    reporter_.OnRequeued(task, end);
    if (service_ && end.kind() == TaskEvent::SAVED &&
        end.text() == Service::kIdleReason && task.target.empty()) {
      tasks_.MakeDormant(task);
      reporter_.Warn(task, "it is idle, and saved until the next connection");
    }
  }
}

void DirectExecutor::OnMessage(const Worker& worker, const ToHome& message) {
  if (message.has_inspected()) {
    requests_.OnInspected(message.inspected());
    return;
  }
  const std::uint64_t id =
      std::max({message.output().task(), message.input_wanted().task(),
                message.notice().task(), message.usage().task()});
  if (id == 0 && message.has_output()) {
    streams_.OnLateOutput(message.output());
  }
  DirectTask* task = RunningOn(worker, id);
  if (task == nullptr) {
    return;
  }
  const TaskNotice& notice = message.notice();
  if (message.has_output()) {
    if (LiveOutput* output = streams_.OutputOf(id)) {
      output->OnData(message.output());
    }
  } else if (message.has_input_wanted()) {
    streams_.OnInputWanted(message.input_wanted());
  } else if (message.has_usage()) {
    task->usage = message.usage();
  } else if (notice.kind() == TaskNotice::WARNING) {
    reporter_.Warn(*task, notice.text());
    if (notice.is_unsavable()) {
      reporter_.SuggestRequeue();
    }
  } else if (notice.kind() == TaskNotice::DETAIL) {
    reporter_.Note(*task, notice.text());
  } else if (notice.kind() == TaskNotice::CHECKPOINT_FAILED) {
    task->RecordFailedSave(notice.text(), SystemClock().Monotonic());
  } else if (!requests_.OnNotice(*task, notice) &&
             notice.kind() == TaskNotice::NOT_SAVED) {
    reporter_.OnNotSaved(*task, notice.text());
    task->RecordFailedSave(notice.text(), SystemClock().Monotonic());
    if (rehearsal_) {
      rehearsal_->OnNotSaved(notice.text());
    }
  }
}

// ---- ending -----------------------------------------------------------------

void DirectExecutor::NoteResult(DirectTask& task, const TaskEvent& end,
                                const batch::TaskResult& result) {
  const std::uint64_t id = task.task.id;
  if (batch::Succeeded(result)) {
    for (const std::string& node : health_.OnSucceeded(id, task.node)) {
      workers_.GiveUp(node, "lines that fail there succeed on other nodes");
    }
  } else if (client_.WillRetry(id, result) && end.kind() != TaskEvent::FAILED) {
    health_.OnFailed(id, task.node);
  } else {
    health_.Forget(id);
  }
  if (end.has_saved_state() && DisposalAfter(end) == Disposal::kSetAside &&
      failed_.OnFailed(id, tasks_.all().size() > 1 || HasWaitingWork()) > 0) {
    reporter_.Warn(task,
                   "the checkpoints of earlier failed lines are removed, to "
                   "leave room for the tasks that run");
  }
}

void DirectExecutor::End(DirectTask& task, TaskEvent end) {
  if (options_.requeue) {
    requeued_.OnEnded(task, end);
  }
  batch::TaskResult ended = ResultOf(end, task.node, context_.run);
  tasks_.OnFinishing(task);
  record_.OnEnded(end,
                  end.kind() == TaskEvent::CANCELLED && task.has_run &&
                      record_.IsUnsaved(task.task.id, !task.not_saved.empty()));
  NoteResult(task, end, ended);
  requests_.OnEnded(task, ended);
  refresh_->AddLine(task.task.line);
  streams_.Finish(end, std::move(ended),
                  [this, id = task.task.id](batch::TaskResult result) {
                    client_.OnEnded(id, std::move(result));
                    tasks_.Remove(id);
                    StartMore();
                  });
}

void DirectExecutor::EndHere(DirectTask& task, TaskEvent::Kind kind, int signal,
                             const std::string& text) {
  TaskEvent end = task.EndEvent(kind, SystemClock().Real());
  end.set_text(text);
  end.set_wait_status(signal);
  End(task, std::move(end));
}

void DirectExecutor::Cancel(int signal) {
  phase_ = phase_ == Phase::kWorking ? Phase::kCancelling : Phase::kAbandoning;
  cancel_signal_ = signal;
  while (!tasks_.dormant().empty()) {
    tasks_.Wake(**tasks_.dormant().begin());
  }
  streams_.OnCancelled();
  std::ranges::for_each(workers_.all(), &Worker::Cancel);
  TaskCommand command;
  command.set_cancel(signal);
  CommandAll(workers_, tasks_, command);
  StartMore();
}

bool DirectExecutor::CancelLine(std::uint64_t serial) {
  const auto id = client_.CancelLine(serial);
  if (DirectTask* task = id ? tasks_.Find(*id) : nullptr) {
    CancelAlone(*task);
  }
  return id.has_value();
}

// A host that is unreachable is told by OnReady().
void DirectExecutor::CancelAlone(DirectTask& task) {
  task.is_cancelled = true;
  if (task.HasNoNode()) {
    EndHere(task, TaskEvent::CANCELLED_ALONE, SIGTERM);
    return;
  }
  TaskCommand command;
  command.set_cancel_alone(true);
  Command(workers_, task, command);
}

void DirectExecutor::Abandon(const Worker& worker) {
  worker.WithdrawLease();
  for (const auto& [id, start] : worker.running()) {
    if (DirectTask* task = RunningOn(worker, id)) {
      EndHere(*task, TaskEvent::CANCELLED, cancel_signal_);
    }
  }
}

void DirectExecutor::Signal(int signal) {
  may_be_stopped_ = may_be_stopped_ || signal == SIGSTOP;
  TaskCommand command;
  command.set_signal(signal);
  CommandAll(workers_, tasks_, command);
}

void DirectExecutor::OnNodes(const Result<wire::NodesResponse>& nodes) {
  workers_.OnNodes(nodes);
  if (MayStart()) {
    PruneRun(client_, context_.run, tasks_, workers_);
  }
  const bool waits =
      phase_ == Phase::kWorking && !options_.only_collects && HasWaitingWork();
  reporter_.Look(waits || !workers_.AreTasksKnown() ||
                         (!nodes && workers_.HasUnreachable())
                     ? reporter_.Shortage(tasks_.First())
                     : "");
  StartMore();
}

void DirectExecutor::Describe(wire::BatchStatus& status) const {
  reporter_.Describe(tasks_, status);
}

bool DirectExecutor::Idle() {
  is_awaited_ =
      !tasks_.all().empty() || !streams_.empty() ||
      (phase_ != Phase::kAbandoning &&
       (workers_.HasTasks() || (service_ && service_->IsDelivering())));
  return !is_awaited_;
}

void DirectExecutor::Close() {
  if (context_.run.path().empty()) {
    return;
  }
  refresh_->Run();
  const bool may_be_running = workers_.HasTasks();
  std::ranges::for_each(workers_.all(), &Worker::Release);
  reporter_.Conclude();
  CloseRun(client_, context_.run, options_, may_be_running,
           requeued_.cancelled());
}

}  // namespace

batch::ExecutorFactory DirectExecutorFor(Options options) {
  return [options = std::move(options)](Loop& loop,
                                        batch::Executor::Client& client) {
    return std::make_unique<DirectExecutor>(loop, client, options);
  };
}

}  // namespace ssi::tasks
