#include "tasks/host/task_host.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include <spdlog/spdlog.h>

#include "base/cpus.h"
#include "base/fd_reserve.h"
#include "base/log.h"
#include "base/message_socket.h"
#include "base/version.h"
#include "fs/shared/answer_question.h"
#include "migration/limits.h"
#include "tasks/host/eviction.h"
#include "tasks/host/held_slots.h"
#include "tasks/host/home_link.h"
#include "tasks/host/host_log.h"
#include "tasks/host/kill_switch.h"
#include "tasks/host/late_output.h"
#include "tasks/host/port_server.h"
#include "tasks/host/spawn_task.h"
#include "tasks/host/task_list.h"
#include "tasks/job/variables.h"
#include "tasks/lease.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"
#include "tasks/runs/debug_sessions.h"
#include "tasks/runs/reap_children.h"

namespace ssi::tasks {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kFirstConnectionLimit = 15s;
constexpr Nanos kTaskListInterval = 200ms;
// Slurm freezes a job 2 s after its notice.
constexpr Nanos kFreezeNoticeLimit = 15s;

// Tasks inherit the limit, so it is raised only if their pipes need it.
void MakeRoomForTasks(std::size_t tasks) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 &&
      files.rlim_cur < 64 + 10 * tasks) {
    RaiseFileLimit();
  }
}

// Owner:   RunTaskHost().
// Threads: one, because it forks.
class TaskHost {
 public:
  TaskHost(Loop& loop, UniqueFd daemon, HostLease& lease);
  Status Run();

 private:
  void OnDaemonMessage(std::span<const std::byte> data,
                       std::vector<UniqueFd> fds);
  void OnLeave(const wire::GuestsLeave& leave);
  void Evict(const std::string& reason, TaskEvent::Cause cause,
             Nanos time_to_finish);
  void OnSuspension(bool is_suspended);
  void Tick(unsigned count);
  void SendToDaemon(const wire::GuestMessage& message);
  void ListTasks();
  void ListTasksSoon();

  void OnHomeMessage(const ToHost& message);
  void OnSetup(const BatchSetup& setup);
  Status Prepare(const BatchSetup& setup, Welcome& welcome);
  void Inspect(Inspection inspection);
  void OnHomeGone();
  void LogAttachment(TaskEvent::Kind kind);
  void Report(const TaskEvent& event);

  void Start(const StartTask& start);
  void OnOver(TaskEvent end);
  void OnSignal(const signalfd_siginfo& info);
  void Reap();
  [[nodiscard]] Nanos TimeLeftAfterNotice(Nanos deadline) const {
    return deadline <= 0s && context_.setup.has_requeue()
               ? Nanos(context_.setup.requeue().notice())
               : TimeToFinish(deadline);
  }
  void UpdateSlots();
  void ExitIfDone();
  [[nodiscard]] Nanos LeaseTime() const {
    return migration::BoundedGrace(InNanos(node_.grace_seconds()));
  }

  HostContext context_;
  MessageSocket daemon_;
  wire::GuestSetup node_;
  HomeLink home_;
  HostLog log_;
  HeldSlots slots_;
  std::uint32_t slots_known_at_home_ = 0;
  std::optional<PathRefresh> refresh_;
  HostedTasks tasks_;
  std::map<std::uint64_t, KillSwitch> kill_switches_;
  Eviction eviction_;
  LateOutput late_output_;
  DebugSessions debuggers_;
  PortServer ports_{context_, tasks_};
  Timer connection_limit_;
  Timer list_timer_;
  Timer thaw_timer_;
  Timer tick_;
};

TaskHost::TaskHost(Loop& loop, UniqueFd daemon, HostLease& lease)
    : context_{.loop = loop, .lease = lease},
      daemon_(loop, std::move(daemon),
              std::bind_front(&TaskHost::OnDaemonMessage, this),
              [this] {
                Evict("the ssid of its node has exited", TaskEvent::NOTICE, 0s);
              }),
      home_(loop, {std::bind_front(&TaskHost::OnHomeMessage, this),
                   [this] { OnHomeGone(); },
                   std::bind_front(&PortServer::Accept, &ports_)}),
      log_(loop),
      eviction_(context_, tasks_),
      late_output_(loop, home_),
      debuggers_(loop),
      connection_limit_(loop),
      list_timer_(loop),
      thaw_timer_(loop),
      tick_(loop) {
  context_.send = [this](const ToHome& message) {
    home_.Send(message);
  };
  context_.record = [this](const TaskEvent& event) {
    log_.Add(event);
    if (event.kind() != TaskEvent::STARTED) {
      Report(event);
    }
    ports_.OnChange();
  };
  context_.free_slot = [this](std::uint64_t task) {
    slots_.Free(task);
    UpdateSlots();
    ToHome message;
    message.set_slot_freed(task);
    home_.Send(message);
  };
  context_.sync_log = [this] {
    return log_.Sync();
  };
}

Status TaskHost::Run() {
  (void)BlockSignals({RequeueSignal()});
  SSI_ASSIGN(const auto signals,
             SignalSource::Make(
                 context_.loop,
                 {SIGCHLD, SIGTERM, kGuardKilledSignal, RequeueSignal()},
                 std::bind_front(&TaskHost::OnSignal, this)));
  connection_limit_.Start(kFirstConnectionLimit, [this] { ExitIfDone(); });
  context_.loop.run();
  late_output_.Detach();
  return {};
}

// ---- the daemon -------------------------------------------------------------

void TaskHost::OnDaemonMessage(std::span<const std::byte> data,
                               std::vector<UniqueFd> fds) {
  wire::GuestMessage message;
  if (!proto::DecodeMessage(data, message)) {
    return;
  }
  if (message.has_setup()) {
    node_ = message.setup();
    context_.in_allocation = !node_.batch_job().empty();
    context_.allocation_length = InNanos(node_.allocation_seconds());
    Tick(1);
  } else if (message.has_session()) {
    home_.SetKey(message.session().key());
  } else if (message.has_connection() && fds.size() == 1) {
    home_.Accept(message.connection(), std::move(fds[0]),
                 migration::IdleTimeoutFor(LeaseTime()));
  } else if (message.has_grant()) {
    slots_.OnGrant(message.grant());
    MakeRoomForTasks(slots_.held());
    UpdateSlots();
  } else if (message.has_leave()) {
    OnLeave(message.leave());
  } else if (message.has_suspension()) {
    OnSuspension(message.suspension().suspended());
  }
}

void TaskHost::OnLeave(const wire::GuestsLeave& leave) {
  debuggers_.Terminate();
  if (leave.node_ends()) {
    Evict(leave.reason(),
          leave.deadline() > 0 ? TaskEvent::TIME_LIMIT : TaskEvent::NOTICE,
          TimeLeftAfterNotice(InNanos(leave.deadline())));
  } else {
    eviction_.Save(leave.reason());
  }
  ListTasks();
}

void TaskHost::Evict(const std::string& reason, TaskEvent::Cause cause,
                     Nanos time_to_finish) {
  debuggers_.Terminate();
  if (!eviction_.is_final()) {
    OnSuspension(false);
  }
  eviction_.Clear(reason, cause, time_to_finish);
  UpdateSlots();
  ExitIfDone();
}

void TaskHost::OnSuspension(bool is_suspended) {
  context_.lease.ExpectFreeze(is_suspended ? kFreezeNoticeLimit : 0s);
  if (is_suspended) {
    context_.clock.Suspend();
    thaw_timer_.Start(kFreezeNoticeLimit, [this] { context_.clock.Resume(); });
  } else {
    context_.clock.Resume();
  }
}

void TaskHost::Tick(unsigned count) {
  tick_.Start(1s, [this, count] { Tick(count + 1); });
  context_.oom.Sample();
  if (!context_.in_allocation || eviction_.is_final()) {
    return;
  }
  for (const auto& [id, task] : tasks_) {
    task->Tick();
  }
  if (count % 3 == 0) {
    ListTasksSoon();
  }
}

void TaskHost::SendToDaemon(const wire::GuestMessage& message) {
  if (const auto bytes = proto::EncodeMessage(message)) {
    (void)daemon_.Send(*bytes);
  }
}

void TaskHost::ListTasks() {
  const wire::GuestMessage list = TaskListOf(tasks_, context_, node_);
  SendToDaemon(list);
  if (context_.in_allocation) {
    Nanos time{};
    auto listed = list.processes().processes().begin();
    for (const auto& [id, task] : tasks_) {
      time += task->TimeToSave(listed++->memory());
    }
    wire::GuestMessage message;
    message.set_save_seconds(InSeconds(time));
    SendToDaemon(message);
  }
}

void TaskHost::ListTasksSoon() {
  if (!list_timer_.running()) {
    list_timer_.Start(kTaskListInterval, [this] { ListTasks(); });
  }
}

// ---- the batch --------------------------------------------------------------

void TaskHost::OnHomeMessage(const ToHost& message) {
  if (!log_.exists() && !message.has_setup()) {
    return;
  }
  switch (message.what_case()) {
    case ToHost::kSetup:
      OnSetup(message.setup());
      break;
    case ToHost::kWanted:
      slots_.SetWanted(message.wanted());
      UpdateSlots();
      break;
    case ToHost::kStart:
      Start(message.start());
      break;
    case ToHost::kCommand:
      if (const auto task = tasks_.find(message.command().task());
          task != tasks_.end()) {
        task->second->OnCommand(message.command());
      }
      if (message.command().has_follow()) {
        ListTasksSoon();
      }
      break;
    case ToHost::kAskUsage:
      for (const auto& [id, task] : tasks_) {
        ToHome answer;
        *answer.mutable_usage() = task->Usage();
        home_.Send(answer);
      }
      break;
    case ToHost::kInspect:
      Inspect(message.inspect());
      break;
    case ToHost::WHAT_NOT_SET:
      break;
  }
}

void TaskHost::Inspect(Inspection inspection) {
  const auto task = tasks_.find(inspection.task());
  InspectQuery query;
  if (task == tasks_.end() || !query.ParseFromString(inspection.message())) {
    inspection.set_error("the task has just left its node");
  } else if (query.has_output()) {
    inspection.set_message(
        task->second->ReadOutput(query.output()).SerializeAsString());
  } else if (const auto answer = debuggers_.Serve(
                 query.debug(), task->second->Tree(),
                 query.debug().is_exec() ? task->second->environment()
                                         : context_.environment)) {
    inspection.set_message(answer->SerializeAsString());
    ports_.NoteUse(inspection.task());
  } else {
    inspection.set_error(answer.error().message);
  }
  ToHome message;
  *message.mutable_inspected() = std::move(inspection);
  home_.Send(message);
}

void TaskHost::OnSetup(const BatchSetup& setup) {
  ToHome message;
  Welcome& welcome = *message.mutable_welcome();
  const bool is_first = !log_.exists();
  Status status = is_first ? Prepare(setup, welcome) : Status();
  if (status && log_.exists()) {
    context_.setup.set_batch(setup.batch());
    LogAttachment(TaskEvent::ATTACHED);
    status = is_first ? Status() : log_.Sync();
  }
  welcome.set_error(status ? "" : status.error().message);
  welcome.set_lease_time(LeaseTime().count());
  welcome.set_release(SSI_VERSION);
  welcome.set_needs_job_ids(context_.jobs && context_.jobs->gives_own_jobs());
  for (const auto& [id, task] : tasks_) {
    *welcome.add_running() = task->start().id();
    task->OnHomeGone();  // until home says how much output it has
  }
  home_.Send(message);
  slots_known_at_home_ = 0;
  UpdateSlots();
}

Status TaskHost::Prepare(const BatchSetup& setup, Welcome& welcome) {
  FileQuestion question;
  SSI_TRY(proto::DecodeMessage(std::as_bytes(std::span(setup.file_question())),
                               question));
  SSI_ASSIGN(const FileAnswer answer, AnswerFileQuestion(question, 20s));
  welcome.set_file_answer(answer.SerializeAsString());
  if (setup.run_directory().empty()) {
    return {};
  }

  SSI_TRY(CheckSameRelease(setup.release()));
  SSI_TRY(context_.Adopt(setup));
  refresh_.emplace(setup.working_directory(),
                   ValueIn(context_.environment, "HOME"));
  if (context_.can_save) {
    // An init ignores a KillSwitch, but its namespace dies with this process.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  } else if (setup.has_saving()) {
    welcome.set_cannot_save(context_.can_save.error().message);
  }

  const std::string directory = context_.run.Host(node_.job());
  if (::mkdir(directory.c_str(), 0700) != 0) {
    return FailErrno(errno, "create {}", directory);
  }
  SSI_TRY(context_.lease.Acquire(directory, LeaseTime()));
  SSI_TRY(log_.Create(context_.run.Log(node_.job())));
  ::umask(setup.umask());
  return {};
}

void TaskHost::LogAttachment(TaskEvent::Kind kind) {
  TaskEvent event;
  event.set_kind(kind);
  event.set_text(node_.node());
  event.set_in_allocation(context_.in_allocation);
  event.set_lease_time(LeaseTime().count());
  log_.Add(event);
}

void TaskHost::OnHomeGone() {
  if (!tasks_.empty()) {
    LogAttachment(TaskEvent::DETACHED);
    (void)log_.Sync();
  }
  for (const auto& [id, task] : tasks_) {
    task->OnHomeGone();
  }
  slots_.SetWanted(0);
  UpdateSlots();
  ExitIfDone();
}

void TaskHost::Report(const TaskEvent& event) {
  ToHome message;
  *message.mutable_event() = event;
  home_.Send(message);
}

// ---- the tasks --------------------------------------------------------------

void TaskHost::Start(const StartTask& start) {
  context_.lease.AwaitValid();
  const auto slot = slots_.Take(start.id().task());
  if (!slot) {
    TaskEvent declined;
    declined.set_kind(TaskEvent::DECLINED);
    *declined.mutable_id() = start.id();
    context_.record(declined);
    return;
  }
  MakeRoomForTasks(tasks_.size() + 1);  // some may have freed their slots
  refresh_->AddLine(start.script());
  refresh_->Run();
  const auto task = std::make_shared<HostedTask>(
      context_, start, std::bind_front(&TaskHost::OnOver, this));
  tasks_[start.id().task()] = task;
  task->Start(*slot);
  if (!context_.can_save && task->child() != 0) {
    kill_switches_.try_emplace(start.id().task(), task->child(),
                               context_.lease.guard_pipe());
  }
  ListTasksSoon();
}

void TaskHost::OnOver(TaskEvent end) {
  end.set_cause(eviction_.cause());
  const std::uint64_t id = end.id().task();
  const auto task = tasks_.extract(id).mapped();
  context_.loop.Post([task] {});  // it is the caller
  kill_switches_.erase(id);
  ports_.OnOver(end);
  auto pipes = task->ReleasePipes();
  late_output_.Add(0, std::move(pipes[0]));
  late_output_.Add(1, std::move(pipes[1]));
  log_.Add(end);
  if (end.has_saved_state() && DisposalAfter(end) != Disposal::kResume) {
    (void)log_.Sync();
    context_.run.Dispose(end);
  }
  eviction_.OnOver(id);
  slots_.Free(id);
  UpdateSlots();  // first, or home would fill a slot that is gone
  Report(end);
  ListTasksSoon();
  ExitIfDone();
}

void TaskHost::OnSignal(const signalfd_siginfo& info) {
  const auto signal = static_cast<int>(info.ssi_signo);
  if (signal == SIGCHLD) {
    Reap();
  } else if (signal == RequeueSignal()) {
    if (const auto task = tasks_.find(static_cast<unsigned>(info.ssi_int));
        task != tasks_.end()) {
      task->second->Requeue();
    }
  } else {
    context_.got_sigterm = true;
    for (const auto& [id, task] : tasks_) {
      signal == SIGTERM ? task->InterruptIfSignalled()
                        : task->Interrupt(kNodeShutsDown);
    }
    Evict(kNodeShutsDown,
          signal == SIGTERM ? TaskEvent::NOTICE : TaskEvent::OTHER,
          TimeLeftAfterNotice(0s));
  }
}

void TaskHost::Reap() {
  const auto children = ReapChildren(context_.setup.has_requeue());
  for (const ReapedChild& child : children) {
    const auto is_owner = [&child](const auto& entry) {
      return entry.second->session() == child.session;
    };
    const bool has_owner = std::ranges::any_of(tasks_, is_owner);
    for (const auto& entry : tasks_) {
      if (!has_owner || is_owner(entry)) {
        entry.second->CountWrites(child);
      }
    }
  }
  for (const ReapedChild& child : children) {
    const auto task = std::ranges::find(
        tasks_, child.pid,
        [](const auto& entry) { return entry.second->child(); });
    if (task != tasks_.end()) {
      task->second->OnChildExited(child);
    } else {
      debuggers_.OnChildExited(child.pid, child.wait_status);
    }
  }
}

void TaskHost::UpdateSlots() {
  if (eviction_.is_final()) {
    slots_.SetWanted(0);
  }
  if (auto use = slots_.Trim()) {
    wire::GuestMessage message;
    *message.mutable_use() = *std::move(use);
    SendToDaemon(message);
  }
  if (std::exchange(slots_known_at_home_, slots_.held()) != slots_.held()) {
    ToHome message;
    message.set_slots(slots_.held());
    home_.Send(message);
  }
}

void TaskHost::ExitIfDone() {
  if (tasks_.empty() && (!home_.is_attached() || eviction_.is_final())) {
    context_.loop.Post([this] {
      if (tasks_.empty()) {
        context_.loop.stop();
      }
    });
  }
}

}  // namespace

int RunTaskHost(int daemon) {
  ::fcntl(daemon, F_SETFD, FD_CLOEXEC);
  LogToStderr("ssid task host", LogLevel::kInfo);
  RunGuarded(daemon, [daemon](HostLease& lease) {
    Loop loop;
    TaskHost host(loop, UniqueFd(daemon), lease);
    if (const Status ran = host.Run(); !ran) {
      spdlog::warn("{}", ran.error().message);
    }
  });
}

}  // namespace ssi::tasks
