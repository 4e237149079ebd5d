#include "tasks/host/spawn_task.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "base/cpus.h"
#include "base/exit_status.h"
#include "base/spawn.h"
#include "tasks/relay/task_init.h"

namespace ssi::tasks {

namespace {

[[noreturn]] void BecomeTask(const TaskRelay::Spec& spec,
                             char* const* arguments) {
  ::setsid();
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // in case the guard is killed too
  for (std::size_t fd = 0; fd < spec.streams.size(); ++fd) {
    if (::dup2(spec.streams.at(fd), static_cast<int>(fd)) < 0) {
      ::_exit(kOwnFailure);
    }
  }
  ::close_range(STDERR_FILENO + 1, ~0U, 0);  // what ssid has inherited
  if (!spec.cpus.empty()) {
    SetCpus(0, spec.cpus);
  }
  ExecuteTask(arguments);
}

}  // namespace

Result<pid_t> SpawnTask(const TaskRelay::Spec& spec) {
  const std::vector<char*> arguments = ArgumentsOf(spec.command);
  std::vector<char*> variables = ArgumentsOf(spec.environment);
  // execvpe(3) would search this process's PATH.
  char** const own = std::exchange(environ, variables.data());
  // NOLINTNEXTLINE(bugprone-unsafe-functions,clang-analyzer-security.*)
  const pid_t pid = ::vfork();
  if (pid == 0) {
    BecomeTask(spec, arguments.data());  // NOLINT(clang-analyzer-unix.Vfork)
  }
  environ = own;
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  return pid;
}

std::vector<unsigned> UsableCpus(const std::vector<unsigned>& slot,
                                 const std::vector<unsigned>& allowed) {
  if (std::ranges::all_of(slot, [&](unsigned cpu) {
        return std::ranges::contains(allowed, cpu);
      })) {
    return slot;
  }
  std::vector<unsigned> cpus;
  for (std::size_t i = 0; i < std::min(slot.size(), allowed.size()); ++i) {
    cpus.push_back(allowed[(slot.front() + i) % allowed.size()]);
  }
  return cpus;
}

CheckpointOptions CheckpointOptionsOf(const SaveSettings& settings) {
  CheckpointOptions options;
  options.any_cpu = settings.any_cpu();
  options.reconnects = settings.reconnects();
  options.io_uring = static_cast<checkpoint::IoUringRule>(settings.io_uring());
  if (settings.every() >= 0) {
    options.every = Nanos(settings.every());
  }
  if (settings.keep() > 0) {
    options.keep = settings.keep();
  }
  if (settings.limit() >= 0) {
    options.save_limit = static_cast<std::uint64_t>(settings.limit());
  }
  return options;
}

}  // namespace ssi::tasks
