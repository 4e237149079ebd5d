// Compares a script's #SBATCH lines with what its task gets. Pure.
#ifndef SSI_TASKS_JOB_SCRIPT_REQUEST_H_
#define SSI_TASKS_JOB_SCRIPT_REQUEST_H_

#include <string>

#include "tasks/job/task_environment.h"

namespace ssi::tasks {

// Without --ntasks, a script that asks for exactly the task's CPUs decides
// whether they are ranks or threads.
TaskRequest RequestAsScripted(const TaskJob& job);

// Returns a warning, or "". `memory` is the result of MemoryOf().
std::string UnmetOptions(const TaskJob& job, std::uint64_t memory,
                         const Environment& environment);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_SCRIPT_REQUEST_H_
