// Spawns the process for one line of a batch, with vfork(2) and execve(2). Used
// by local_executor.cc.
#ifndef SSI_TASKS_BATCH_START_JOB_H_
#define SSI_TASKS_BATCH_START_JOB_H_

#include <signal.h>
#include <sys/resource.h>
#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::batch {

// The signal mask and fd limit that the batch inherited. It changes both, and
// restores them for its jobs.
struct Caller {
  sigset_t mask{};
  rlimit files{};
};

// Executes `arguments` as the leader of a new process group. arguments[0] is
// "ssirun" or an absolute path. The process reads /dev/null, writes to `out`
// and `error`, and is killed when this process exits. `marker`, a
// NAME=VALUE, is set in its environment.
Result<pid_t> StartJob(const std::vector<std::string>& arguments,
                       std::string marker, const Caller& caller, int out,
                       int error);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_START_JOB_H_
