// Prepares the start of a direct task, and starts one that needs no relay with
// vfork(2).
#ifndef SSI_TASKS_HOST_SPAWN_TASK_H_
#define SSI_TASKS_HOST_SPAWN_TASK_H_

#include <vector>

#include "tasks/relay/task_relay.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// The task leads a new session. If its command cannot be executed, it says so
// and exits as a shell would. The caller must be single-threaded.
Result<pid_t> SpawnTask(const TaskRelay::Spec& spec);

// Maps a slot to the CPUs that this process may use, since a node can declare
// more than it has. Pure.
std::vector<unsigned> UsableCpus(const std::vector<unsigned>& slot,
                                 const std::vector<unsigned>& allowed);

CheckpointOptions CheckpointOptionsOf(const SaveSettings& settings);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_SPAWN_TASK_H_
