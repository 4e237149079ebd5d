#include "tasks/relay/task_init.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>

#include <spdlog/spdlog.h>

#include "base/cpus.h"
#include "base/environment.h"
#include "base/exit_status.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/this_machine.h"
#include "base/wording.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/files/node_entries.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/space/io_uring_filter.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/store.h"
#include "checkpoint/undo/log/change_note.h"
#include "job/startup/exec_error.h"
#include "job/startup/run_supervisor.h"
#include "process/procfs/processes.h"
#include "supervisor/tracer/real_ids.h"
#include "tasks/containers/container_server.h"
#include "tasks/relay/private_directories.h"
#include "tasks/relay/task_messages.h"

namespace ssi {

namespace {

Status Redirect(int stream, const std::string& path, int flags) {
  SSI_ASSIGN(const UniqueFd file, Open(path, flags, 0666));
  return ::dup2(file.get(), stream) < 0 ? FailErrno(errno, "open {}", path)
                                        : Status();
}

// In the command's own process, so that a rollback covers the logs. Like Slurm
// it always appends, since the elements of an array may share one.
Status OpenLogs(const TaskPlan& plan) {
  constexpr int kAppend = O_WRONLY | O_CREAT | O_APPEND;
  const TaskRelay::Spec& spec = plan.spec;
  for (const std::string& log : spec.logs) {
    if (spec.empties_logs) {
      SSI_TRY(Open(log, O_WRONLY | O_CREAT | O_TRUNC, 0666));
    }
  }
  if (!plan.log_notice.empty()) {
    std::ofstream(spec.logs.back(), std::ios::app) << plan.log_notice << '\n';
  }
  if (spec.input.empty()) {
    return {};
  }
  SSI_TRY(Redirect(STDIN_FILENO, spec.input, O_RDONLY));
  SSI_TRY(Redirect(STDOUT_FILENO, spec.logs.front(), kAppend));
  if (spec.logs.size() > 1) {
    return Redirect(STDERR_FILENO, spec.logs.back(), kAppend);
  }
  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  return {};
}

// A child that `is_stopped` can be traced from its first call on.
Result<pid_t> ForkTaskCommand(const TaskPlan& plan, bool is_stopped) {
  const pid_t child = ::fork();
  if (child < 0) {
    return FailErrno(errno, "fork");
  }
  if (child == 0) {
    ::setsid();
    ::close_range(STDERR_FILENO + 1, ~0U, 0);
    (void)::signal(SIGPIPE, SIG_DFL);
    if (is_stopped) {
      ::kill(::getpid(), SIGSTOP);
    }
    if (const Status opened = OpenLogs(plan); !opened) {
      ::dprintf(STDERR_FILENO, "%s\n", opened.error().message.c_str());
      ::_exit(1);
    }
    ExecuteTask(ArgumentsOf(plan.spec.command).data());
  }
  if (is_stopped) {
    ::waitpid(child, nullptr, WUNTRACED);
  }
  return child;
}

Result<pid_t> SpawnTaskCommand(const TaskPlan& plan, bool is_stopped) {
  std::vector<std::string> environment = plan.spec.environment;
  if (const auto& own = plan.directories.private_directories();
      !own.empty() && ValueIn(plan.spec.environment, "TMPDIR").empty()) {
    environment.push_back("TMPDIR=" + own[0]);
  }
  for (std::string& variable : environment) {
    if (variable.starts_with("SSI_CONTROL=/") &&
        std::ranges::contains(plan.directories.real_directories(),
                              kNodeRuntime)) {
      variable = fmt::format("SSI_CONTROL={}{}", kNodeRuntime,
                             variable.substr(variable.rfind('/')));
    }
  }
  std::vector<char*> variables = ArgumentsOf(environment);
  char** const ours = std::exchange(environ, variables.data());  // for its PATH
  const SpawnOptions options{
      .streams = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO},
      .own_session = true};
  auto command = is_stopped || !plan.spec.logs.empty()
                     ? ForkTaskCommand(plan, is_stopped)
                     : Spawn(plan.spec.command, options);
  if (!command &&
      command.error().sys_errno == ENOEXEC) {  // a script without #!
    std::vector<std::string> words = {"/bin/sh", "-c", R"(exec "$0" "$@")"};
    words.insert(words.end(), plan.spec.command.begin(),
                 plan.spec.command.end());
    command = Spawn(words, options);
  }
  environ = ours;
  return command;
}

Status CreateTaskStore(const TaskRelay::Spec& spec, Nanos started_at) {
  const std::string& directory = spec.checkpoints.directory;
  SSI_TRY(checkpoint::Store::SharePrograms(directory, spec.programs));
  return undo::ChangeNote{started_at.count()}.Write(directory);
}

// Watches a task without checkpoint zero until it ends or needs its first
// checkpoint.
class UnsavedTask {
 public:
  UnsavedTask(const TaskRelay::Spec& spec, pid_t command, Nanos started_at,
              Nanos every)
      : spec_(spec),
        started_at_(started_at),
        command_(command),
        every_(every),
        next_checkpoint_(every > Nanos(0) ? every : Nanos::max()) {}

  enum class Outcome : std::uint8_t { kOver, kRequested, kDue };

  // Leaves a request in the socket, for the supervisor.
  Outcome Watch() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    const UniqueFd exits(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
    for (;;) {
      const short events = Wait(exits);
      if ((events & POLLHUP) != 0 || ReapChildren()) {
        return Outcome::kOver;
      }
      if (events != 0) {
        if (CreateStore(FrontMessage::Kind::kNotTaken)) {
          return Outcome::kRequested;
        }
        (void)ReceiveTaskMessage(kTaskSocketFd);
      } else if (Age() >= next_checkpoint_) {
        if (CreateStore(FrontMessage::Kind::kUnsavable)) {
          return Outcome::kDue;
        }
        next_checkpoint_ = Age() + every_;
      }
    }
  }

  [[nodiscard]] Nanos Age() const { return clock_.Monotonic() - began_; }

 private:
  // Returns the events of the socket.
  [[nodiscard]] short Wait(const UniqueFd& exits) const {
    const Nanos left = std::clamp<Nanos>(next_checkpoint_ - Age(), Nanos(0),
                                         std::chrono::hours(1));
    std::array waits = {pollfd{kTaskSocketFd, POLLIN, 0},
                        pollfd{exits.get(), POLLIN, 0}};
    ::poll(waits.data(), waits.size(),
           static_cast<int>(left / std::chrono::milliseconds(1)) + 1);
    signalfd_siginfo unused{};
    (void)!::read(exits.get(), &unused, sizeof unused);
    return waits[0].revents;
  }

  // Once the command has exited, waits for the other processes and returns
  // true. TaskRelay limits that wait.
  [[nodiscard]] bool ReapChildren() const {
    int flags = WNOHANG;
    int status = 0;
    for (pid_t pid = 0; (pid = ::waitpid(-1, &status, flags | __WALL)) > 0;) {
      if (pid == command_ && flags != 0) {
        flags = 0;
        SendTaskMessage(
            kTaskSocketFd,
            WIFSIGNALED(status)
                ? FrontMessage{FrontMessage::Kind::kKilled, WTERMSIG(status)}
                : FrontMessage{FrontMessage::Kind::kExited,
                               WEXITSTATUS(status)});
      }
    }
    return flags == 0;
  }

  [[nodiscard]] bool CreateStore(FrontMessage::Kind failure) const {
    const Status created = CreateTaskStore(spec_, started_at_);
    if (!created) {
      SendTaskMessage(kTaskSocketFd, {failure}, created.error().message);
    }
    return created.has_value();
  }

  const TaskRelay::Spec& spec_;
  Nanos started_at_;  // CLOCK_REALTIME
  pid_t command_;
  Nanos every_;
  SystemClock clock_;
  Nanos began_ = clock_.Monotonic();
  Nanos next_checkpoint_;  // as an age
};

// Returns CRIU's id for a pipe. It reopens /dev/null by path, which it can find
// only for a mount of this namespace.
Result<std::string> AdoptTaskStream(int stream) {
  struct stat info{};
  if (::fstat(stream, &info) == 0 && S_ISFIFO(info.st_mode)) {
    return fmt::format("pipe:[{}]", info.st_ino);
  }
  if (!S_ISCHR(info.st_mode) || stream != STDIN_FILENO) {
    return Fail(ErrorCode::kInvalid, "the task's fd {} is not a pipe", stream);
  }
  SSI_ASSIGN(const UniqueFd null, Open("/dev/null", O_RDONLY));
  ::dup2(null.get(), stream);
  return "";
}

Result<JobOptions> SetUpNewTask(TaskPlan& plan) {
  for (const std::string& path : plan.spec.scratch_mounts) {
    if (!IsPrivatePath(plan.directories, path)) {
      plan.directories.add_private_directories(path);
    }
  }
  for (const std::string& path : plan.spec.own_paths) {
    // The undo log must cover what an earlier run or the user has put there.
    const auto names = checkpoint::NamesIn(path);
    const bool is_unused =
        names ? names->empty() : names.error().sys_errno == ENOENT;
    if (is_unused && !IsPrivatePath(plan.directories, path)) {
      plan.directories.add_own_paths(path);
    }
  }
  SSI_ASSIGN(JobOptions options, SetUpTask(plan, std::nullopt));
  for (const std::string& path : plan.spec.new_directories) {
    SSI_TRY(MakeMissingDirectories(path));
  }
  SSI_TRY(ShowNodeEntries(plan));
  SSI_TRY(plan.ServesContainers() ? StartContainerServer() : Status());
  options.undo_log = plan.zero;
  return options;
}

// Returns whether the task can start from checkpoint zero. It also runs on a
// full disk, and is then asked for a checkpoint that names the cause.
bool PrepareForZero(const TaskPlan& plan, Nanos now) {
  return plan.zero ||
         (plan.spec.takes_checkpoint_zero && CreateTaskStore(plan.spec, now));
}

}  // namespace

bool TaskPlan::ServesContainers() const {
  return spec.serves_containers &&
         std::ranges::contains(directories.real_directories(), kNodeRuntime);
}

void ExecuteTask(char* const* arguments) {
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::execvp(arguments[0], arguments);
  const int error = errno;
  ::dprintf(
      STDERR_FILENO, "%s: %s\n",
      GetTypedCommand() == TypedCommand::kSsibatch ? "ssibatch" : "ssirun",
      WhyNotExecuted(arguments[0], error).c_str());
  ::_exit(StatusOfExecError(error));
}

void DetachFromTaskHost(const TaskRelay::Spec& spec, int socket, int id_proxy) {
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  spdlog::default_logger_raw()->set_level(spdlog::level::off);
  // The copies of `socket` reserve kPrivateStorageFd and kNodeMemoryFd.
  std::array fds = {spec.streams[0], spec.streams[1], spec.streams[2], socket,
                    socket,          socket,          id_proxy};
  static_assert(fds.size() == kIdProxyFd + 1);
  for (int& fd : fds) {
    fd = fd > kIdProxyFd ? fd : ::fcntl(fd, F_DUPFD_CLOEXEC, kIdProxyFd + 1);
  }
  for (int number = 0; const int fd : fds) {
    if (::dup3(fd, number, number >= kTaskSocketFd ? O_CLOEXEC : 0) < 0) {
      ::_exit(kOwnFailure);
    }
    ++number;
  }
  ::close_range(kIdProxyFd + 1, ~0U, 0);
}

Result<JobOptions> SetUpTask(
    const TaskPlan& plan, const std::optional<checkpoint::ClockTimes>& clocks) {
  ::prctl(PR_SET_NAME, kSupervisorName);
  SSI_TRY(OpenHiddenDirectories(plan.storage.disk));
  SSI_ASSIGN(UniqueFd proc, Open("/proc", O_PATH | O_DIRECTORY));
  SSI_TRY(checkpoint::SetUpAsInit(clocks));
  for (const auto& [path, source] : plan.spec.replaced_files) {
    (void)::mount(source.c_str(), path.c_str(), nullptr, MS_BIND, nullptr);
  }
  if (plan.spec.uses_node_directories) {
    checkpoint::NodeEntries::OfTask().OpenNodeDirectories(plan.directories);
  }
  SSI_TRY(MountDirectories(plan.directories, plan.storage));
  if (::geteuid() != 0) {  // root's namespace maps all ids
    UseIdProxy(kIdProxyFd);
  }
  if (::chdir(plan.working_directory.c_str()) != 0) {
    return FailErrno(errno, "the working directory {}", plan.working_directory);
  }
  if (!plan.spec.cpus.empty()) {
    SetCpus(0, plan.spec.cpus);
  }
  if (plan.spec.is_shielded) {
    plan.shield->Install();
  }
  JobOptions options;
  options.command = plan.spec.command;
  options.checkpoints = plan.spec.checkpoints;
  options.checkpoints.keep = options.checkpoints.keep.value_or(2);
  options.checkpoints.restart.reset();  // ResumeTask has done that
  options.saving = SettingsOf(options.checkpoints, std::nullopt);
  // If this fails, a checkpoint names any ring.
  (void)checkpoint::DenyIoUring(options.saving.io_uring());
  // Only the disk limits a task's private files and its undo log.
  options.saving.set_save_limit(
      options.checkpoints.save_limit.value_or(UINT64_MAX));
  TaskOptions& task = options.task.emplace();
  task.state = plan.directories;
  task.node = HostName();
  task.criu = plan.criu;
  task.logs = plan.spec.logs;
  for (int stream = 0; std::string& key : task.stream_keys) {
    SSI_ASSIGN(key, AdoptTaskStream(stream++));
  }
  options.node_proc = proc.Release();
  task.fds = {kTaskSocketFd, kPrivateStorageFd, kNodeMemoryFd, kIdProxyFd,
              options.node_proc};
  return options;
}

Status ShowNodeEntries(const TaskPlan& plan) {
  return plan.spec.uses_node_directories
             ? checkpoint::NodeEntries::OfTask().Show(
                   plan.directories, kPrivateStorage, plan.spec.user)
             : Status();
}

void PrepareForCriu() {
  ::setenv("TMPDIR", kPrivateStorage, 1);
  checkpoint::KerndatCache::SetSharedMemory(kNodeMemory);
}

int SuperviseTask(JobOptions options) {
  // Its destructor would close an fd whose number is in other use by now.
  const auto hosts_logger = spdlog::default_logger();
  return RunHomeSupervisor(std::move(options), UniqueFd(kTaskSocketFd), {});
}

int RunNewTask(TaskPlan plan) {
  using enum FrontMessage::Kind;
  auto options = SetUpNewTask(plan);
  if (!options) {
    SendTaskMessage(kTaskSocketFd, {kNotStarted}, options.error().message);
    return kOwnFailure;
  }
  (void)checkpoint::ContinuePidsAfter(plan.first_pid);
  const Nanos started_at = SystemClock().Real();
  TaskOptions& task = *options->task;
  task.is_at_zero = PrepareForZero(plan, started_at);
  const auto command = SpawnTaskCommand(plan, task.is_at_zero);
  if (!task.is_at_zero || !command) {  // or else the supervisor does
    SendTaskMessage(kTaskSocketFd, {kStarted});
  }
  if (!command) {
    const int error = command.error().sys_errno;
    const std::string line = fmt::format(
        "ssirun: {}\n", WhyNotExecuted(plan.spec.command.front(), error));
    (void)WriteAll(STDERR_FILENO, line.data(), line.size());
    SendTaskMessage(kTaskSocketFd, {kExited, StatusOfExecError(error)});
    return 0;
  }
  CloseInheritedFds(task.fds, Stderr::kLetGo);
  task.command = *command;
  if (!task.is_at_zero) {
    UnsavedTask unsaved(plan.spec, *command, started_at,
                        Nanos(options->saving.every()));
    const auto outcome = unsaved.Watch();
    if (outcome == UnsavedTask::Outcome::kOver) {
      return 0;
    }
    task.is_checkpoint_due = outcome == UnsavedTask::Outcome::kDue;
    task.state.set_run_time(unsaved.Age().count());
  }
  PrepareForCriu();
  return SuperviseTask(*std::move(options));
}

}  // namespace ssi
