#include "tasks/home/task_requests.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "base/after.h"
#include "base/version.h"
#include "job/whole/open_host.h"
#include "migration/limits.h"
#include "process/procfs/processes.h"
#include "proto/states.h"
#include "proto/task_numbers.h"
#include "tasks/accounting/states.h"
#include "tasks/batch/ended_output.h"
#include "tasks/messages.h"

namespace ssi::tasks {

namespace {

constexpr Nanos kUsageDelay = std::chrono::milliseconds(50);
constexpr const char* kNoCheckpoints =
    "a direct task can be saved and moved only under --checkpoint or --requeue";

wire::Response FailureResponse(const std::string& text, int code) {
  wire::Response response;
  response.set_error(text);
  response.set_code(code);
  return response;
}

bool AsksToTerminate(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGHUP;
}

std::int32_t PidIn(const wire::Request& request) {
  return std::max({request.why().pid(), request.where().pid(),
                   request.move().pid(), request.steer().pid(),
                   request.checkpoint().pid(), request.signal().pid(),
                   request.inspect().pid()});
}

}  // namespace

bool Command(const WorkerSet& workers, const DirectTask& task,
             TaskCommand command) {
  Worker* worker = workers.Find(task.host);
  if (task.state != DirectTask::State::kRunning || worker == nullptr ||
      worker->state() != Worker::State::kReady) {
    return false;
  }
  ToHost message;
  command.set_task(task.task.id);
  *message.mutable_command() = std::move(command);
  worker->Send(message);
  return true;
}

void CommandAll(const WorkerSet& workers, const TaskTable& tasks,
                const TaskCommand& command) {
  for (const auto& [id, task] : tasks.all()) {
    Command(workers, task, command);
  }
}

Status TaskRequests::Register(bool can_wait) {
  job_.set_job(fmt::format("{:016x}", RandomId()));
  job_.set_supervisor(::getpid());
  job_.set_front(::getpid());
  job_.set_release(SSI_VERSION);
  job_.set_direct(true);
  const JobLink::Hooks hooks{
      std::bind_front(&TaskRequests::OnRequest, this),
      [this] {
        moves_.clear();
        checkpoints_.clear();
      },
      [this] { return job_; },
      std::bind_front(&TaskRequests::OnRegistered, this)};
  wire::RegisterJob first = job_;
  if (!can_wait) {
    first.mutable_near()->Add(options_.near.begin(),
                              options_.near.end());  // for the daemon to check
  }
  wire::Registered registered;
  auto link = JobLink::Connect(context_.loop, first, registered, hooks);
  if (!link && !can_wait) {
    if (link.error().code == ErrorCode::kGone) {
      link.error().message +=
          "; if you use workers, `ssictl workers` starts it with their pools";
    }
    return std::unexpected(link.error());
  }
  if (link) {
    OnRegistered(registered);
  }
  link_ = link ? *std::move(link) : JobLink::Await(context_.loop, hooks);
  context_.ask = std::bind_front(&JobLink::Ask, link_.get());
  return {};
}

void TaskRequests::OnRegistered(const wire::Registered& registered) {
  if (std::exchange(first_number_, registered.first_task()) !=
      registered.first_task()) {
    batch::ClearEndedOutput(first_number_);
  }
  job_.set_first_task(first_number_);
  context_.request.set_home(registered.node());
  // A host may need 4 s to tell that a path is missing on NFS.
  context_.silence =
      std::max<Nanos>(migration::IdleTimeoutFor(
                          std::chrono::seconds(registered.grace_seconds())),
                      std::chrono::seconds(6));
}

// ---- requests ---------------------------------------------------------------

void TaskRequests::OnRequest(const wire::Request& request) {
  const auto answer = [this, request] {
    auto handled = Handle(request);
    auto response =
        handled ? *std::move(handled)
                : FailureResponse(
                      handled.error().message,
                      handled.error().code == ErrorCode::kGone ? ESRCH : EBUSY);
    if (response) {
      response->set_id(request.id());
      link_->Respond(*response);
    }
  };
  // The target may have joined since the batch last looked.
  if (request.has_move() && !workers_.IsUp(request.move().node())) {
    wire::Request question;
    question.mutable_nodes();
    link_->Ask(std::move(question),
               [this, answer](const Result<wire::Response>& known) {
                 if (known && known->has_nodes()) {
                   hooks_.on_nodes(known->nodes());
                 }
                 if (known) {  // or else ssid is gone, and so is the request
                   answer();
                 }
               });
    return;
  }
  if (!request.has_processes() && !request.has_why()) {
    answer();
    return;
  }
  // Usage is measured only when somebody looks. Late figures serve next time.
  ToHost message;
  message.set_ask_usage(true);
  for (const auto& worker : workers_.all()) {
    worker->Send(message);
  }
  After(context_.loop, kUsageDelay, answer);
}

Result<DirectTask*> TaskRequests::TaskOf(std::int32_t pid) {
  if (pid == ::getpid() && options_.command.empty() &&
      tasks_.all().size() != 1) {
    return Fail(ErrorCode::kInvalid,
                "{} is a batch of direct tasks: ssictl ps lists their numbers, "
                "and ssictl jobs what they wait for",
                pid);
  }
  DirectTask* task = pid == ::getpid() && !tasks_.all().empty()
                         ? tasks_.Find(tasks_.all().begin()->first)
                         : tasks_.FindByIndex(pid - first_number_);
  if (task == nullptr || task->state == DirectTask::State::kFinishing) {
    return Fail(ErrorCode::kGone,
                "direct task {} has ended, or has not started yet", pid);
  }
  return task;
}

Result<std::optional<wire::Response>> TaskRequests::Handle(
    const wire::Request& request) {
  wire::Response response;
  if (request.has_processes()) {
    *response.mutable_processes() = List(request.processes().most_bytes());
  }
  if (PidIn(request) == 0) {
    return response;
  }
  if (request.signal().pid() == ::getpid() &&
      AsksToTerminate(request.signal().signal())) {
    ::kill(::getpid(), request.signal().signal());  // cancels the batch
    return response;
  }
  if (InspectQuery query;
      query.ParseFromString(request.inspect().query()) && query.cancel()) {
    return Cancel(request.inspect().pid());
  }
  SSI_ASSIGN(DirectTask * task, TaskOf(PidIn(request)));
  if (request.has_move()) {
    return Move(*task, request);
  }
  if (request.has_inspect()) {
    return inspection_.Ask(*task, request);
  }
  if (request.has_checkpoint()) {
    TaskCommand command;
    command.set_checkpoint(true);
    if (!Command(workers_, *task, command)) {
      return Fail(ErrorCode::kRetry, "no checkpoint: the task is {}",
                  Describe(*task).state());
    }
    checkpoints_.emplace(task->task.id, request.id());
    return std::nullopt;
  }
  if (request.has_why()) {
    *response.mutable_why() = Explain(*task);
  } else if (request.has_signal()) {
    SSI_TRY(Signal(*task, request.signal().signal()));
  } else {
    if (request.has_steer()) {
      EndMove(*task, wire::MoveResponse::STAYED, "the migration was cancelled");
    }
    *response.mutable_processes()->add_processes() = Describe(*task);
  }
  return response;
}

// The table lacks the lines that wait in the batch's queue.
Result<wire::Response> TaskRequests::Cancel(std::int32_t number) {
  const std::int32_t index = number - first_number_;
  const DirectTask* task = tasks_.FindByIndex(index);
  if (index < 0 ||
      !hooks_.cancel(task != nullptr ? task->task.serial
                                     : static_cast<std::uint64_t>(index))) {
    return Fail(ErrorCode::kGone, "direct task {} has ended", number);
  }
  wire::Response response;
  response.mutable_inspect();
  return response;
}

Status TaskRequests::Signal(DirectTask& task, int signal) {
  TaskCommand command;
  command.set_signal(signal);
  if (signal == 0 || Command(workers_, task, command)) {
    return {};
  }
  const bool is_fatal = signal == SIGKILL || AsksToTerminate(signal);
  if (!task.HasNoNode() || !is_fatal) {
    return Fail(ErrorCode::kRetry,
                "the signal cannot be delivered: the task is {}",
                Describe(task).state());
  }
  hooks_.kill_waiting(task, signal);
  return {};
}

// ---- migration and checkpoints ----------------------------------------------

std::string TaskRequests::ObstacleFor(const DirectTask& task,
                                      const std::string& node) const {
  for (const auto& worker : workers_.all()) {
    if (worker->node() == node && !worker->cannot_save().empty()) {
      return worker->cannot_save();
    }
  }
  const auto unfit = task.unfit.nodes().find(node);
  return unfit != task.unfit.nodes().end() ? unfit->second
                                           : workers_.Obstacle(node);
}

std::optional<wire::Response> TaskRequests::Move(DirectTask& task,
                                                 const wire::Request& request) {
  const std::string node = request.move().node().empty()
                               ? context_.request.home()
                               : request.move().node();
  const bool runs = task.state == DirectTask::State::kRunning;
  if (runs && task.node == node && task.target.empty()) {
    wire::Response response;
    response.mutable_move()->set_outcome(wire::MoveResponse::MOVED);
    response.mutable_move()->set_node(node);
    return response;
  }
  if (!context_.setup.has_saving() && !options_.requeue) {
    return MigrationRefusal(node, kNoCheckpoints, EOPNOTSUPP);
  }
  if (const std::string obstacle = ObstacleFor(task, node); !obstacle.empty()) {
    return MigrationRefusal(node, node + ": " + obstacle, EBUSY);
  }
  if (task.target != node) {
    TaskCommand command;
    command.set_save_and_stop("ssictl migrate");
    if (runs && !Command(workers_, task, command)) {
      return MigrationRefusal(node, task.node + " is unreachable", EBUSY);
    }
    EndMove(task, wire::MoveResponse::STAYED,
            "it was sent to " + node + " instead");
  }
  if (task.state == DirectTask::State::kDormant) {
    tasks_.Wake(task);
  }
  task.target = node;
  departures_.try_emplace(task.task.id,
                          Departure{task.node, "", SystemClock().Monotonic()});
  moves_.emplace(task.task.id, request.id());
  return std::nullopt;
}

bool TaskRequests::AnswerAll(Waiting& waiting, const DirectTask& task,
                             wire::Response response) {
  for (auto [at, end] = waiting.equal_range(task.task.id); at != end; ++at) {
    response.set_id(at->second);
    link_->Respond(response);
  }
  return waiting.erase(task.task.id) > 0;
}

void TaskRequests::EndMove(DirectTask& task,
                           wire::MoveResponse::Outcome outcome,
                           const std::string& reason) {
  wire::Response response =
      MigrationRefusal(std::exchange(task.target, ""), reason,
                       outcome == wire::MoveResponse::MOVED ? 0 : EBUSY);
  response.mutable_move()->set_outcome(outcome);
  if (const auto departure = departures_.find(task.task.id);
      departure != departures_.end()) {
    response.mutable_move()->set_milliseconds(
        1000 * InSeconds(SystemClock().Monotonic() - departure->second.at));
  }
  AnswerAll(moves_, task, std::move(response));
  context_.on_change();
}

void TaskRequests::CheckTarget(DirectTask& task) {
  if (const std::string obstacle =
          task.target.empty() ? "" : ObstacleFor(task, task.target);
      !obstacle.empty()) {
    EndMove(task, wire::MoveResponse::STAYED,
            fmt::format("{}: {}; the task goes on wherever there is room",
                        task.target, obstacle));
  }
}

bool TaskRequests::OnNotice(DirectTask& task, const TaskNotice& notice) {
  if (notice.kind() == TaskNotice::CHECKPOINT) {
    wire::Response response;
    response.mutable_checkpoint()->set_folder(
        context_.run.Checkpoints(task.task.id));
    response.mutable_checkpoint()->set_number(notice.number());
    response.mutable_checkpoint()->set_stood_still(
        InSeconds(Nanos(notice.pause())));
    return AnswerAll(checkpoints_, task, std::move(response));
  }
  const bool was_moving = !task.target.empty();
  EndMove(task, wire::MoveResponse::STAYED, notice.text());
  departures_.erase(task.task.id);
  return AnswerAll(checkpoints_, task,
                   FailureResponse("no checkpoint: " + notice.text(), EBUSY)) ||
         was_moving;
}

void TaskRequests::OnReconnected(DirectTask& task) {
  if (task.target != task.node) {
    TaskNotice lost;
    lost.set_text("the connection to its node was interrupted");
    OnNotice(task, lost);
  }
}

void TaskRequests::OnStartEnded(DirectTask& task, const TaskEvent& end) {
  AnswerAll(
      checkpoints_, task,
      FailureResponse("no checkpoint: the task has left its node", EBUSY));
  if (end.kind() == TaskEvent::SAVED) {
    departures_
        .try_emplace(task.task.id,
                     Departure{task.node, "", SystemClock().Monotonic()})
        .first->second.reason = end.text();
  }
}

void TaskRequests::OnResumed(DirectTask& task) {
  if (task.target == task.node) {
    EndMove(task, wire::MoveResponse::MOVED, "");
  }
  const auto departure = departures_.extract(task.task.id);
  if (!departure || departure.mapped().reason.empty()) {
    return;
  }
  ++task.moves;
  wire::HopStats hop;
  hop.set_from(departure.mapped().from);
  hop.set_to(task.node);
  hop.set_moved(true);
  hop.set_reason(departure.mapped().reason);
  hop.set_time(InSeconds(SystemClock().Real()));
  hop.set_whole_ms(
      1000 * InSeconds(SystemClock().Monotonic() - departure.mapped().at));
  hop.set_frozen_ms(hop.whole_ms());
  link_->ReportMigration(NumberOf(task), OneLine(task.task.line),
                         std::move(hop));
}

void TaskRequests::OnInspected(const Inspection& inspected) {
  link_->Respond(TaskInspection::ResponseTo(inspected));
}

void TaskRequests::OnEnded(DirectTask& task, const batch::TaskResult& result) {
  inspection_.OnEnded(task, NumberOf(task), result);
  if (!task.target.empty()) {
    EndMove(task, wire::MoveResponse::ENDED, "the task has ended");
  }
  if (!checkpoints_.empty()) {
    AnswerAll(checkpoints_, task,
              FailureResponse("no checkpoint: the task has ended", ESRCH));
  }
  departures_.erase(task.task.id);
}

// ---- descriptions -----------------------------------------------------------

void TaskRequests::DescribeTask(std::uint64_t serial,
                                accounting::Task& record) const {
  const DirectTask* task = tasks_.Find(record.key());
  record.set_number(task != nullptr
                        ? NumberOf(*task)
                        : first_number_ +
                              static_cast<std::int32_t>(
                                  serial % proto::kTaskNumbersPerBatch));
  if (record.id().empty()) {
    record.set_id(std::to_string(record.number()));
  }
  if (task == nullptr) {
    return;
  }
  record.MergeFrom(task->record);
  record.set_takes_checkpoints(!options_.checkpoints.directory.empty() &&
                               !options_.requeue);
  const bool waits = task->HasNoNode();
  PutState(record, !waits ? accounting::TaskState::kRunning
                   : record.checkpointed_at() > 0 || task->has_checkpoint
                       ? accounting::TaskState::kSaved
                       : accounting::TaskState::kWaiting);
  record.set_node(waits ? "" : task->node);
  record.set_starts(task->id.attempt() + task->id.start() +
                    (waits || task->node.empty() ? 0 : 1));
  record.set_cpu_seconds(
      std::max(record.cpu_seconds(),
               task->earlier_cpu_seconds + task->usage.cpu_seconds()));
  record.set_peak_memory(std::max(record.peak_memory(), task->usage.memory()));
}

wire::ProcessStatus TaskRequests::Describe(const DirectTask& task) const {
  wire::ProcessStatus process;
  process.set_pid(NumberOf(task));
  process.set_command(OneLine(task.task.line));
  process.set_job(job_.job());
  process.set_home(context_.request.home());
  process.set_hops(task.moves);
  process.set_cpu_away(task.earlier_cpu_seconds + task.usage.cpu_seconds());
  process.set_last(task.history.empty() ? "" : task.history.back().text());
  if (task.HasNoNode()) {
    PutState(process, task.has_checkpoint ? ProcessState::kSaved
                                          : ProcessState::kWaiting);
  } else {
    const Worker* worker = workers_.Find(task.host);
    const bool is_leaving = !task.target.empty() && task.target != task.node;
    PutState(process,
             worker != nullptr && worker->state() != Worker::State::kReady
                 ? (workers_.pools().IsSuspended(task.node)
                        ? ProcessState::kSuspended
                        : ProcessState::kUnreachable)
             : is_leaving ? ProcessState::kSaving
                          : ProcessState::kDirect);
    process.set_where(task.node);
    process.set_host_pid(static_cast<std::uint32_t>(task.usage.pid()));
    process.set_memory(task.usage.memory());
    process.set_cpu(task.usage.cpu_seconds() /
                    std::max(task.usage.seconds(), 1.0));
  }
  wire::DirectTask& direct = *process.mutable_direct();
  direct.set_batch(::getpid());
  direct.set_line(task.task.line_number);
  options_.request.Describe(direct);
  return process;
}

// If space is short, texts are cut first. Then the last row counts the rest.
wire::ProcessesResponse TaskRequests::List(std::uint64_t most_bytes) const {
  constexpr std::size_t kShortCommand = 40;
  constexpr std::size_t kRowHeader = 3;
  wire::ProcessesResponse list;
  std::uint64_t bytes_left = most_bytes == 0 ? UINT64_MAX : most_bytes;
  std::size_t rows_left = tasks_.all().size();
  for (const auto& [id, task] : tasks_.all()) {
    wire::ProcessStatus& row = *list.add_processes() = Describe(task);
    if (row.ByteSizeLong() + kRowHeader > bytes_left / rows_left) {
      row.clear_last();
      row.set_command(OneLine(task.task.line.substr(0, kShortCommand)));
    }
    const std::uint64_t size = row.ByteSizeLong() + kRowHeader;
    bytes_left -= std::min(bytes_left, size);
    if (--rows_left > 0 && bytes_left < size) {
      row.set_command(fmt::format("(and {} more tasks)", rows_left));
      break;
    }
  }
  return list;
}

std::string TaskRequests::WhyImmovable(const DirectTask& task) const {
  if (!context_.setup.has_saving() && !options_.requeue) {
    return kNoCheckpoints;
  }
  const Worker* worker = workers_.Find(task.host);
  if (task.state != DirectTask::State::kRunning || worker == nullptr) {
    return "";
  }
  return worker->state() == Worker::State::kReady
             ? worker->cannot_save()
             : task.node + " is unreachable";
}

wire::WhyResponse TaskRequests::Explain(const DirectTask& task) const {
  wire::WhyResponse why;
  *why.mutable_process() = Describe(task);
  why.mutable_history()->Add(task.history.begin(), task.history.end());
  if (task.HasNoNode()) {
    wire::HistoryEntry& now = *why.add_history();
    now.set_time(InSeconds(SystemClock().Real()));
    now.set_text("waits for " + hooks_.waits_for(task));
  }
  why.set_cantmove(WhyImmovable(task));
  for (const std::string& node : workers_.Names()) {
    if (node != why.process().where()) {
      wire::Place& place = *why.add_places();
      place.set_node(node);
      place.set_closed(ObstacleFor(task, node));
    }
  }
  return why;
}

}  // namespace ssi::tasks
