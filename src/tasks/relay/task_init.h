// The init of a direct task's namespaces. It starts the command, and becomes
// the task's home supervisor. Without checkpoint zero it does so only when a
// checkpoint is due, so a short task costs little. Forked by TaskRelay or by
// ResumeTask.
#ifndef SSI_TASKS_RELAY_TASK_INIT_H_
#define SSI_TASKS_RELAY_TASK_INIT_H_

#include <optional>
#include <string>

#include "checkpoint/space/time_namespace.h"
#include "job/job_options.h"
#include "supervisor/tracer/signal_shield.h"
#include "tasks/relay/private_directories.h"
#include "tasks/relay/task_relay.h"

namespace ssi {

inline constexpr int kTaskSocketFd = 3;  // leads to the TaskRelay
inline constexpr int kIdProxyFd =
    6;  // likewise; see supervisor/tracer/id_proxy.h

// What the processes of a task inherit from TaskRelay::Start().
struct TaskPlan {
  const TaskRelay::Spec& spec;
  std::string working_directory;
  std::string criu;
  PrivateStorage storage;
  checkpoint::TaskState directories;
  pid_t first_pid = 0;
  std::shared_ptr<SignalShield> shield;
  // Set if the files have been rolled back to checkpoint zero.
  std::optional<ResumedUndoLog> zero{};
  std::string log_notice{};  // for Spec::logs

  // That needs a private /var/tmp.
  [[nodiscard]] bool ServesContainers() const;
};

// Call first in a child of the task host. Installs the task's streams and
// both sockets, closes all other fds, and blocks all signals.
void DetachFromTaskHost(const TaskRelay::Spec& spec, int socket, int id_proxy);

// Unblocks all signals and executes the command, or else fails as a shell
// would.
[[noreturn]] void ExecuteTask(char* const* arguments);

// The following are for the init.

// Sets up the namespaces, and returns the options for SuperviseTask().
Result<JobOptions> SetUpTask(
    const TaskPlan& plan, const std::optional<checkpoint::ClockTimes>& clocks);
// Call once its private directories have their contents.
Status ShowNodeEntries(const TaskPlan& plan);
// Prepares this process for running CRIU.
void PrepareForCriu();
int SuperviseTask(JobOptions options);

// Does all that for a task that starts afresh. Returns the init's exit status.
int RunNewTask(TaskPlan plan);

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_TASK_INIT_H_
