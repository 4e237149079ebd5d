// Gives a job that exists further options of ssibatch: at a retry, or while it
// waits or runs.
#ifndef SSI_TASKS_SUBMITTED_JOB_CHANGES_H_
#define SSI_TASKS_SUBMITTED_JOB_CHANGES_H_

#include <string>

#include "slurm/options.h"
#include "tasks/submitted/job_survey.h"

namespace ssi::queue {

// Returns the job with these options, if Slurm would accept it.
Result<Job> WithChanges(Job job, const slurm::Options& changes);

// `ssictl update`. Returns a line that says when the changes take effect.
Result<std::string> UpdateJob(FoundJob found, const slurm::Options& changes);

// Whether `ssictl update` has ever changed the job's time.
bool HasUpdatedTime(const Job& job);
// The arguments of `scontrol update` for all its other changes.
slurm::Words UpdatesOf(const Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_CHANGES_H_
