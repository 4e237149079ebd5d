// Turns sbatch's options into a job, and refuses what ssibatch cannot do. Pure.
#ifndef SSI_TASKS_QUEUE_JOB_SPEC_H_
#define SSI_TASKS_QUEUE_JOB_SPEC_H_

#include "slurm/sbatch_options.h"
#include "tasks/queue/queue.pb.h"
#include "tasks/request.h"

namespace ssi::queue {

using slurm::Words;

// Sets the fields that follow from the options alone.
Result<Job> JobOf(const slurm::Options& options);
tasks::TaskRequest RequestOf(const Job& job);

// Sets the job's environment, as --export=`list` selects it from the caller's.
void ExportVariables(const std::string& list, const Words& caller, Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_JOB_SPEC_H_
