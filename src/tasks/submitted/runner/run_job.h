// The batch script of a job of ssibatch: runs the user's script for one
// allocation, saves it in time, and has Slurm requeue the job.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_RUN_JOB_H_
#define SSI_TASKS_SUBMITTED_RUNNER_RUN_JOB_H_

#include <string>
#include <vector>

namespace ssi::queue {

// `directories` are those of its JobRecord. Returns the exit status, which is 0
// only if the script has succeeded.
int RunJob(int generation, std::vector<std::string> directories);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_RUN_JOB_H_
