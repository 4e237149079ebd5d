// What ssictl and ssibatch do with submitted jobs, from any host: find, show
// and await them.
#ifndef SSI_TASKS_SUBMITTED_CLIENT_H_
#define SSI_TASKS_SUBMITTED_CLIENT_H_

#include <string>

#include "tasks/accounting/packed_batch.h"
#include "tasks/submitted/job_survey.h"

namespace ssi::queue {

// Takes a queue of release 0.8.0 over, and submits what awaits that. Each
// command does this first.
void CatchUp();

Result<FoundJob> FindJob(const std::string& text);

// Also frees the checkpoints of its elements that Slurm has cancelled.
accounting::PackedBatch DescribeJob(const FoundJob& found, JobSurvey& survey);
// Likewise, oldest first. Their tasks are left out unless `with_tasks`.
std::vector<accounting::PackedBatch> DescribeAllJobs(bool with_tasks);

// Does that once a day, for users who never type ssictl.
void TendJobsIfDue();

// Whether nothing more will happen to its tasks.
bool IsSettled(const accounting::PackedBatch& job);
// As of `sbatch --wait`: the highest, and 1 after a signal.
int ExitStatusOf(const accounting::PackedBatch& job);
accounting::PackedBatch AwaitJob(
    const FoundJob& found,
    const std::function<void(const accounting::Batch&)>& on_look = {});

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_CLIENT_H_
