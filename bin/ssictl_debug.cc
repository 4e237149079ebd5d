#include "ssictl_debug.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/loop.h"
#include "base/paths.h"
#include "base/unique_fd.h"
#include "job/debug/run_beside.h"
#include "node/control/control_client.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "ssictl_ask.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi {

namespace {

// Passes all keys on to the remote terminal, while it exists.
class RawTerminal {
 public:
  RawTerminal() {
    ::tcgetattr(STDIN_FILENO, &before_);
    termios raw = before_;
    ::cfmakeraw(&raw);
    ::tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
  }
  ~RawTerminal() { ::tcsetattr(STDIN_FILENO, TCSADRAIN, &before_); }
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;

 private:
  termios before_{};
};

UniqueFd CatchSignalsForDebugger() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGINT, SIGQUIT, SIGTERM, SIGHUP}) {
    sigaddset(&set, signal);
  }
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
  return UniqueFd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

// Waits up to `timeout_ms` for input or a signal, and adds them to `query`.
void GatherForDebugger(const UniqueFd& signals, int timeout_ms,
                       tasks::DebugQuery& query) {
  const bool reads = !query.input_ends() && query.input().empty();
  std::array ready = {pollfd{signals.get(), POLLIN, 0},
                      pollfd{reads ? STDIN_FILENO : -1, POLLIN, 0}};
  ::poll(ready.data(), ready.size(), timeout_ms);
  signalfd_siginfo info{};
  query.set_signal(::read(signals.get(), &info, sizeof info) > 0
                       ? static_cast<int>(info.ssi_signo)
                       : 0);
  if (ready[1].revents != 0) {
    std::array<char, 4096> buffer{};
    const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    query.set_input_ends(size <= 0);
    query.set_input(buffer.data(),
                    static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  }
  if (winsize size{}; ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) {
    query.set_rows(size.ws_row);
    query.set_columns(size.ws_col);
  }
}

Result<int> DebugTask(const NamedProcess& task,
                      const std::vector<std::string>& command, Beside kind) {
  constexpr int kPollMs = 40;
  tasks::InspectQuery message;
  tasks::DebugQuery& query = *message.mutable_debug();
  query.set_session(RandomId());
  query.set_is_exec(kind == Beside::kCommand);
  query.mutable_command()->Assign(command.begin(), command.end());
  std::optional<RawTerminal> terminal;
  if (std::ranges::all_of(std::array{0, 1, 2}, ::isatty)) {
    const char* type = std::getenv("TERM");
    query.set_terminal(type != nullptr && *type != '\0' ? type : "dumb");
    terminal.emplace();
  }
  const UniqueFd signals = CatchSignalsForDebugger();
  for (int timeout_ms = 0;; query.clear_command()) {
    GatherForDebugger(signals, timeout_ms, query);
    tasks::DebugAnswer answer;
    SSI_TRY(Inspect(task, message, answer));
    SSI_TRY(WriteAll(STDOUT_FILENO, answer.out().data(), answer.out().size()));
    SSI_TRY(
        WriteAll(STDERR_FILENO, answer.error().data(), answer.error().size()));
    if (answer.has_wait_status()) {
      return WIFEXITED(answer.wait_status()) ? WEXITSTATUS(answer.wait_status())
                                             : 1;
    }
    query.mutable_input()->erase(0, answer.input_taken());
    timeout_ms = answer.out().empty() && answer.error().empty() ? kPollMs : 0;
  }
}

Result<wire::ProcessStatus> BusiestProcessOf(pid_t named) {
  std::vector<pid_t> processes = {named};
  if (IsOurs(named)) {
    processes = WithDescendants(std::move(processes));
    // The init of the namespaces is known only by its command line.
    std::erase_if(processes, [](pid_t pid) {
      return IsOurs(pid) || CommandOf(pid) == "ssi-space";
    });
  }
  wire::Request request;
  request.mutable_processes();
  SSI_ASSIGN(const wire::Response listed,
             AskDaemon(ControlSocketPaths(), request));
  wire::ProcessStatus busiest;
  busiest.set_pid(BusiestOf(processes));
  const auto stat = StatFields::Read(HostPid{busiest.pid()});
  busiest.set_cpu_home(stat ? InSeconds(stat->user_time() + stat->system_time())
                            : 0);
  // The kernel does not know what a process has used elsewhere.
  for (const wire::ProcessStatus& one : listed.processes().processes()) {
    if (!one.guest() && std::ranges::contains(processes, one.pid()) &&
        (one.pid() == busiest.pid() ||
         one.cpu_home() + one.cpu_away() >
             busiest.cpu_home() + busiest.cpu_away())) {
      busiest = one;
    }
  }
  return busiest.pid() != 0
             ? Result<wire::ProcessStatus>(busiest)
             : Fail(ErrorCode::kGone, "{} has no process on this node", named);
}

// `node` is empty for home. The balancer then leaves the process alone.
Status MoveAndPin(pid_t pid, const std::string& node) {
  wire::Request request = RequestAbout({pid});
  request.mutable_move()->set_pid(pid);
  request.mutable_move()->set_node(node);
  request.mutable_move()->set_wait(true);
  SSI_ASSIGN(const wire::Response response,
             AskDaemon(ControlSocketPaths(), request, kSlowRequestTimeout));
  return response.move().outcome() == wire::MoveResponse::MOVED ||
                 response.code() == EALREADY
             ? Status()
             : Fail(ErrorCode::kRetry, "process {} was not moved: {}", pid,
                    response.move().reason());
}

// The command runs below a child, since this process must stay out of the job's
// namespaces to send the process back.
Result<int> DebugAtHome(const wire::ProcessStatus& process,
                        const std::vector<std::string>& command, Beside kind) {
  Complain(fmt::format("process {} comes home from {} for this command",
                       process.pid(), process.where()));
  SSI_TRY(MoveAndPin(process.pid(), ""));
  const sigset_t before =
      BlockSignals({SIGCHLD, SIGINT, SIGQUIT, SIGTERM, SIGHUP});
  const pid_t child = ::fork();
  if (child == 0) {
    const auto status = RunBeside(HostPid{process.pid()}, command, kind);
    ::_exit(status ? *status : Complain(status.error().message));
  }
  const Result<int> status =
      child < 0 ? FailErrno(errno, "fork")
                : Result<int>(AwaitDebugger(child, BlockSignals({})));
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  // It may have ended meanwhile.
  if (process.steered()) {
    (void)MoveAndPin(process.pid(), process.where());
  } else {
    wire::Request request = RequestAbout({process.pid()});
    request.mutable_steer()->set_pid(process.pid());
    (void)AskDaemon(ControlSocketPaths(), request);
  }
  return status;
}

Result<int> DebugJob(const NamedProcess& process,
                     const std::vector<std::string>& command, Beside kind) {
  if (!process.node.empty()) {
    return Fail(ErrorCode::kInvalid, "run this command on {}, the job's home",
                process.node);
  }
  SSI_ASSIGN(const wire::ProcessStatus target, BusiestProcessOf(process.pid));
  return target.where() != target.home()
             ? DebugAtHome(target, command, kind)
             : RunBeside(HostPid{target.pid()}, command, kind);
}

int Debug(const NamedProcess& process, const std::vector<std::string>& command,
          Beside kind) {
  wire::Request request = RequestAbout(process);
  request.mutable_why()->set_pid(process.pid);
  wire::ProcessStatus found;
  if (const int failed = Ask(request, [&found](const wire::Response& response) {
        found = response.why().process();
        return 0;
      })) {
    return failed;
  }
  const auto status =
      found.has_direct() ? DebugTask({found.pid(), process.node}, command, kind)
                         : DebugJob(process, command, kind);
  return status ? *status : Complain(status.error().message);
}

}  // namespace

void AddDebug(CLI::App& app, int& status) {
  auto process = std::make_shared<NamedProcess>();
  auto command = std::make_shared<std::vector<std::string>>();
  auto* debug = app.add_subcommand(
      "debug",
      "Run strace, gdb or another command beside a job or direct task");
  AddProcess(*debug, *process)->required();
  debug
      ->add_option("CMD", *command,
                   "After --. strace, ltrace and gdb attach to the busiest "
                   "process, which others find in $SSI_PID")
      ->required();
  debug->callback([process, command, &status] {
    status = Debug(*process, *command, Beside::kDebugger);
  });

  auto* exec = app.add_subcommand(
      "exec",
      "Run a command or a shell where a direct task is, with the task's /tmp");
  AddProcess(*exec, *process)->required();
  exec->add_option("CMD", *command, "The command (default: $SHELL)");
  exec->positionals_at_end();
  exec->callback([process, command, &status] {
    if (!command->empty() && command->front() == "--") {
      command->erase(command->begin());
    }
    if (const char* shell = std::getenv("SHELL"); command->empty()) {
      *command = {shell != nullptr && *shell != '\0' ? shell : "/bin/sh"};
    }
    status = Debug(*process, *command, Beside::kCommand);
  });
}

}  // namespace ssi
