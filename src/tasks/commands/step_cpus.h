// Shares a task's CPUs among its steps, by record locks on one file (fcntl(2)).
// Byte 0 guards the others, each of which stands for a CPU. The file's size is
// the number of steps so far.
#ifndef SSI_TASKS_COMMANDS_STEP_CPUS_H_
#define SSI_TASKS_COMMANDS_STEP_CPUS_H_

#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::tasks {

struct StepCpus {
  UniqueFd locks;
  unsigned step = 0;
};

// Waits until `wanted` of `total` CPUs are free.
Result<StepCpus> AwaitStepCpus(const std::string& path, unsigned wanted,
                               unsigned total);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_STEP_CPUS_H_
