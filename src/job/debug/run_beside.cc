#include "job/debug/run_beside.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <thread>

#include "base/exit_status.h"
#include "base/files.h"
#include "base/spawn.h"
#include "base/unique_fd.h"
#include "job/startup/exec_error.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "supervisor/tracer/call_tracer.h"
#include "supervisor/tracer/inject_filter.h"

namespace ssi {

namespace {

// Returns the supervisor that traces a thread of the process or of its
// descendants, or 0.
pid_t FindTracingSupervisor(HostPid process) {
  for (const pid_t pid : WithDescendants({Raw(process)})) {
    for (const HostPid thread :
         ThreadsOf(HostPid{pid}).value_or(std::vector<HostPid>())) {
      const auto tracer = static_cast<pid_t>(
          StatusNumber(ReadStatus(thread), "TracerPid").value_or(0));
      if (tracer > 0 && !HasExited(thread) && IsOurs(tracer)) {
        return tracer;
      }
    }
  }
  return 0;
}

// The request is repeated, since it can merge with a real SIGCHLD.
Status AwaitUntraced(HostPid process) {
  constexpr int kMaxRequests = 200;
  for (int i = 0; i < kMaxRequests; ++i) {
    const pid_t supervisor = FindTracingSupervisor(process);
    if (supervisor == 0) {
      return {};
    }
    if (!HasSeccompNotifications()) {
      return Fail(ErrorCode::kUnsupported,
                  "ssi traces this task, and on a kernel without seccomp "
                  "notifications it cannot make way for a debugger");
    }
    ::sigqueue(supervisor, SIGCHLD, {.sival_int = CallTracer::kDebuggerWaits});
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return Fail(ErrorCode::kRetry,
              "ssi cannot stop tracing process {} now: it may be on another "
              "node (see ssictl home), or have a seccomp filter of its own",
              Raw(process));
}

pid_t PidInOwnNamespace(HostPid process) {
  const std::string status = ReadStatus(process);
  const std::string_view numbers = StatusField(status, "NSpid");
  return ParseNumber<pid_t>(numbers.substr(numbers.rfind('\t') + 1))
      .value_or(Raw(process));
}

// Under Yama only a capability lets a process attach to one that is not its
// descendant. It reaches no further than the job's user namespace.
void PassOnPtraceCapability() {
  __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (::syscall(SYS_capget, &head, sets.data()) == 0) {
    sets[0].inheritable |= 1U << CAP_SYS_PTRACE;
    ::syscall(SYS_capset, &head, sets.data());
    ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_SYS_PTRACE, 0, 0);
  }
}

Status EnterNamespacesOf(HostPid process) {
  SSI_ASSIGN(const UniqueFd directory,
             Open(ProcPath(process, "cwd"), O_PATH | O_DIRECTORY));
  std::vector<UniqueFd> spaces;
  for (const char* name : {"ns/user", "ns/mnt", "ns/pid"}) {
    if (ProcLink(process, name) != ProcLink(HostPid{::getpid()}, name)) {
      SSI_ASSIGN(spaces.emplace_back(),
                 Open(ProcPath(process, name), O_RDONLY));
    }
  }
  for (const UniqueFd& space : spaces) {
    if (::setns(space.get(), 0) != 0) {
      return FailErrno(errno, "enter the namespaces of process {}",
                       Raw(process));
    }
  }
  if (!spaces.empty()) {
    PassOnPtraceCapability();
  }
  if (::fchdir(directory.get()) != 0) {
    return FailErrno(errno, "enter the working directory of process {}",
                     Raw(process));
  }
  return {};
}

}  // namespace

// A terminal sends its signals to the child too.
int AwaitDebugger(pid_t child, const sigset_t& blocked) {
  int status = 0;
  while (::waitpid(child, &status, WNOHANG) == 0) {
    siginfo_t info{};
    if (const int signal = ::sigwaitinfo(&blocked, &info);
        signal > 0 && signal != SIGCHLD && info.si_code != SI_KERNEL) {
      ::kill(child, signal);
    }
  }
  constexpr int kBySignal = 128;
  return WIFSIGNALED(status) ? kBySignal + WTERMSIG(status)
                             : WEXITSTATUS(status);
}

pid_t BusiestOf(const std::vector<pid_t>& processes) {
  std::pair<Nanos, pid_t> busiest{Nanos(-1), 0};
  for (const pid_t pid : processes) {
    const auto stat = StatFields::Read(HostPid{pid});
    if (stat && !HasExited(HostPid{pid}) &&
        stat->user_time() + stat->system_time() > busiest.first) {
      busiest = {stat->user_time() + stat->system_time(), pid};
    }
  }
  return busiest.second;
}

std::vector<std::string> WithProcessToAttach(std::vector<std::string> command,
                                             pid_t pid) {
  const std::string name = command[0].substr(command[0].rfind('/') + 1);
  const bool names_process =
      std::ranges::any_of(command, [](const std::string& word) {
        return word.starts_with("--pid") || word.starts_with("--attach") ||
               word.starts_with("-fp") || word.starts_with("-p");
      });
  if ((name == "strace" || name == "ltrace" || name == "gdb") &&
      !names_process) {
    command.insert(command.begin() + 1, {"-p", std::to_string(pid)});
  }
  return command;
}

Result<int> RunBeside(HostPid process, std::vector<std::string> command,
                      Beside kind) {
  const pid_t inner = PidInOwnNamespace(process);
  if (kind == Beside::kDebugger) {
    SSI_TRY(AwaitUntraced(process));
    command = WithProcessToAttach(std::move(command), inner);
  }
  ::setenv("SSI_PID", std::to_string(inner).c_str(), 1);
  SSI_TRY(EnterNamespacesOf(process));
  sigset_t blocked;
  sigemptyset(&blocked);
  for (const int signal : {SIGCHLD, SIGINT, SIGQUIT, SIGTERM, SIGHUP}) {
    sigaddset(&blocked, signal);
  }
  ::sigprocmask(SIG_SETMASK, &blocked, nullptr);
  const pid_t child = ::fork();
  if (child < 0) {
    return FailErrno(errno, "fork");
  }
  if (child == 0) {
    sigemptyset(&blocked);
    ::sigprocmask(SIG_SETMASK, &blocked, nullptr);
    (void)::signal(SIGPIPE, SIG_DFL);
    ::execvp(command[0].c_str(), ArgumentsOf(command).data());
    const int error = errno;
    ::dprintf(STDERR_FILENO, "ssictl: %s\n",
              WhyNotExecuted(command[0], error).c_str());
    ::_exit(StatusOfExecError(error));
  }
  return AwaitDebugger(child, blocked);
}

}  // namespace ssi
