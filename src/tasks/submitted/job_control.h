// Cancels, retries and forgets submitted jobs.
#ifndef SSI_TASKS_SUBMITTED_JOB_CONTROL_H_
#define SSI_TASKS_SUBMITTED_JOB_CONTROL_H_

#include <string>

#include "slurm/options.h"
#include "tasks/submitted/job_survey.h"

namespace ssi::queue {

Status CancelJob(const FoundJob& found);

struct RetryOptions {
  std::string mode{};  // the option of `ssictl retry`, or ""
  slurm::Options changes{};
};
// For its elements that have failed or were cancelled. Returns lines that say
// what they will do.
Result<std::string> RetryJob(FoundJob found, const RetryOptions& options);

// Removes the checkpoints of its ended elements, and returns the bytes freed.
Result<std::uint64_t> CleanJob(const FoundJob& found);
// The space of its checkpoints.
std::uint64_t DiskUsageOf(const FoundJob& found);

// Removes the checkpoints of the elements that are known to be cancelled.
// Returns whether `view` may now be out of date.
bool TendJob(const JobRecord& record, const JobSurvey::View& view);
// Frees the space of a whole job that is over, and forgets it after 30 days.
void ForgetIfOld(const JobRecord& record, const JobSurvey::View& view);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_CONTROL_H_
