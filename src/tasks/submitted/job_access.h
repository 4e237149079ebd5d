// Reaches a running job from a login node, by a step in its allocation.
#ifndef SSI_TASKS_SUBMITTED_JOB_ACCESS_H_
#define SSI_TASKS_SUBMITTED_JOB_ACCESS_H_

#include <cstdint>
#include <string>

#include "base/result.h"
#include "slurm/options.h"

namespace ssi::queue {

struct RunningJob {
  // A command that runs another one in the allocation. Is empty if this process
  // can reach the job's runner itself.
  slurm::Words step;
  std::string runtime_directory;  // empty if the job is not saved by ssi
  std::string ssictl;             // its path there
  std::int32_t number = 0;        // of its task there
  slurm::Words scancel;           // for the signals of a job without a task
};

Result<RunningJob> FindRunningJob(const std::string& id);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_ACCESS_H_
