#include "tasks/commands/cancel.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <set>
#include <thread>

#include "base/files.h"
#include "base/strings.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "tasks/job/signal_names.h"

namespace ssi::tasks {

namespace {

struct TaskProcess {
  pid_t pid = 0;
  std::string step;       // "batch" outside of srun
  bool is_first = false;  // its parent is not part of the task
};

// Without this process. The first ones come first, so that a script does not go
// on when its program dies.
std::vector<TaskProcess> ProcessesOfTask(const OwnJob& job) {
  const auto read = [](pid_t pid) {
    return SplitAt(ReadProc(HostPid{pid}, "environ").value_or(""), '\0');
  };
  const std::string mark = job.Get(kStepsVariable);
  std::vector<TaskProcess> found;
  for (const HostPid process : AllProcesses()) {
    const pid_t pid = Raw(process);
    const Environment environment = read(pid);
    if (pid != ::getpid() && !mark.empty() &&
        ValueIn(environment, kStepsVariable) == mark) {
      const std::string step = ValueIn(environment, "SLURM_STEPID");
      found.push_back(
          {pid, step.empty() ? "batch" : step,
           ::getsid(pid) == pid &&
               ValueIn(read(ParentOf(process)), kStepsVariable) != mark});
    }
  }
  std::ranges::stable_partition(found, &TaskProcess::is_first);
  return found;
}

// In a child, because a shell runs its trap only after this command.
void KillAfterGracePeriod(const OwnJob& job) {
  using namespace std::chrono_literals;
  if (::fork() != 0) {
    return;
  }
  ::close_range(0, ~0U, 0);
  for (auto left = 30'000ms; !ProcessesOfTask(job).empty(); left -= 200ms) {
    std::this_thread::sleep_for(200ms);
    for (const TaskProcess& process :
         left > 0s ? std::vector<TaskProcess>() : ProcessesOfTask(job)) {
      ::kill(process.pid, SIGKILL);
    }
  }
  ::_exit(0);
}

// `step` is empty for the whole job.
Status SignalTask(const OwnJob& job, const slurm::Options& options,
                  const std::string& step) {
  SSI_ASSIGN(const int signal, SignalNamed(options.Value(
                                   "signal", step.empty() ? "TERM" : "KILL")));
  const bool cancels =
      step.empty() && (!options.Has("signal") || signal == SIGKILL);
  for (const TaskProcess& process : ProcessesOfTask(job)) {
    const bool is_meant = !step.empty()          ? process.step == step
                          : options.Has("batch") ? process.is_first
                                                 : process.step != "batch";
    if (cancels || options.Has("full") || is_meant) {
      ::kill(process.pid, signal);
    }
  }
  if (cancels) {
    KillAfterGracePeriod(job);
    if (::getsid(0) == ::getpid()) {  // the shell has executed its last command
      (void)::raise(signal);
    }
  }
  return {};
}

}  // namespace

Result<int> RunCancel(const OwnJob& job, const std::string& name,
                      Words arguments) {
  const auto is_own = std::bind_front(&OwnJob::IsNamedBy, &job);
  if (std::ranges::none_of(arguments, is_own)) {
    return ExecuteRealCommand(job, name, arguments);
  }
  SSI_ASSIGN(
      const auto options,
      ParseArguments("s,signal= b,batch f,full H,hurry Q,quiet v,verbose "
                     "u,user= me M,clusters= W,wait=",
                     arguments));
  int status = 0;
  if (!std::ranges::all_of(options.operands, is_own)) {
    std::erase_if(arguments, is_own);
    const pid_t child = ::fork();
    if (child == 0) {
      return ExecuteRealCommand(job, name, arguments);
    }
    if (child < 0 || ::waitpid(child, &status, 0) < 0) {
      return FailErrno(errno, "run {}", name);
    }
  }
  for (const std::string& word : options.operands) {
    if (is_own(word)) {
      SSI_TRY(SignalTask(job, options,
                         name == "scancel" && word.contains('.')
                             ? word.substr(word.find('.') + 1)
                             : ""));
    }
  }
  return status == 0 ? 0 : 1;
}

}  // namespace ssi::tasks
