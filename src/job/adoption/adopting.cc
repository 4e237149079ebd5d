#include "job/adoption/adopting.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>

#include <spdlog/spdlog.h>

#include "base/cpus.h"
#include "base/exit_status.h"
#include "base/fd_reserve.h"
#include "base/log.h"
#include "base/paths.h"
#include "job/home_supervisor.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

sigset_t BlockAllSignals() {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  return before;
}

int Supervise(const JobOptions& options, Launch launch,
              const std::function<void()>& serves) {
  (void)::signal(SIGCHLD, SIG_DFL);
  ::prctl(PR_SET_NAME, kSupervisorName);
  CloseInheritedFds(launch.descriptors(), Stderr::kKeep);
  RaiseFileLimit();
  ReserveSpareFds();
  Loop loop;
  HomeSupervisor job(loop, options, UniqueFd());
  const Loop::Work work(loop);
  if (auto failed = job.Start(std::move(launch))) {
    return *failed;
  }
  serves();
  (void)!::chdir("/");  // do not keep a file system busy
  loop.RunWithBusyPoll();
  ::_exit(options.adopted ? 0 : job.ExitStatus());
}

// Returns our child that is `pid` or an ancestor of it, or 0.
pid_t OurChildAbove(pid_t pid) {
  while (pid > 0 && ParentOf(HostPid{pid}) != ::getpid()) {
    pid = ParentOf(HostPid{pid});
  }
  return pid;
}

}  // namespace

int SuperviseAsNonAncestor(JobOptions options, pid_t pid) {
  (void)BlockAllSignals();
  LogToStderr("ssi-home", LogLevel::kWarning);
  SetCpus(0, CpusOf(pid));  // ssid may be pinned to a CPU subset
  options.adopted.emplace(pid);
  options.command = {CommandOf(pid)};
  options.standard_error = StandardError::Of(pid);
  return Supervise(options, Launch::Begun(-1), [] {
    ::dup2(STDOUT_FILENO, STDERR_FILENO);
    (void)LogToFile(kSupervisorName, RuntimeDir() + "/adopted.log",
                    LogLevel::kInfo);
  });
}

int SuperviseAsAncestor(JobOptions options, pid_t pid) {
  LogToStderr("ssirun", options.verbose ? LogLevel::kInfo : LogLevel::kWarning);
  const char* named = std::getenv("SHELL");
  const std::string shell = named != nullptr && *named != '\0' ? named : "sh";
  const bool on_terminal = ::isatty(STDIN_FILENO) != 0;
  const pid_t child = OurChildAbove(pid);
  if (child == 0) {
    spdlog::error(
        "process {0} was not started here. Run `exec ssirun --adopt {0}` in "
        "the shell that started it; on most machines `ssictl unlock {0}` does "
        "the same from anywhere",
        pid);
    // A typo must not cost the user their shell.
    if (on_terminal &&
        (::getsid(0) == ::getpid() || !ChildrenOf(::getpid()).empty())) {
      ::execlp(shell.c_str(), shell.c_str(), nullptr);
    }
    return kOwnFailure;
  }
  const sigset_t mask = BlockAllSignals();
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  options.front = ::getpid();
  options.command = {on_terminal ? shell : CommandOf(child)};
  options.standard_error = StandardError::Now();
  auto launch = on_terminal ? Launch::Fork(options.command, mask, Trace::kNo,
                                           CommandSession::kCallers)
                            : Launch::Begun(child);
  if (!launch) {
    spdlog::error("{}", launch.error().message);
    return kOwnFailure;
  }
  return Supervise(options, *std::move(launch), [] {});
}

}  // namespace ssi
