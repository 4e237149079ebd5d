// Calls sbatch for a job's record.
#ifndef SSI_TASKS_SUBMITTED_SLURM_JOBS_H_
#define SSI_TASKS_SUBMITTED_SLURM_JOBS_H_

#include <functional>
#include <string>

#include "slurm/jobs/slurm_client.h"
#include "tasks/submitted/job_record.h"
#include "tasks/submitted/sbatch_call.h"

namespace ssi::queue {

slurm::SlurmClient ClientFor(const Job& job,
                             Nanos timeout = std::chrono::seconds(30));

// Slurm forgets a job after five minutes, but its accounting does not.
bool IsCancelledInAccounting(const Job& job, const std::string& slurm_job);

struct SbatchEnd {
  int status = 0;
  std::string error{};  // what it has printed there since the id, if any
};
// Submits the whole job, with this process's environment. `on_id` gets a line
// such as "12" or "12;cluster"; under --wait, sbatch runs on after that. It is
// empty for a trial of one element.
Result<SbatchEnd> SubmitWhole(
    const JobRecord& record, const SlurmSubmission& slurm,
    const std::function<void(const std::string&)>& on_id);
// From sbatch --parsable, which a site's greeting may precede; 0 if it has
// none.
std::uint32_t IdIn(const std::string& output);

// Asks whether Slurm would accept the job with these further options.
workers::CommandOutput TestSubmission(const slurm::SlurmClient& client,
                                      SlurmSubmission slurm,
                                      const slurm::Words& changes);
// For a site that hides its limit, or keeps it in a filter. If Slurm refuses
// the job's time, returns the longest usual one that it accepts, in seconds.
// Else 0.
unsigned FindTimeLimitByTrial(const Job& job);

// Cuts the time of a Slurm job that has not started, if a filter of the site
// has chosen another partition or QOS for it.
void ReviewTimeLimit(const slurm::SiteRules& site, JobRecord& record);

// Submits the elements of one span, as the job's first caller would.
workers::CommandOutput SubmitSpan(const JobRecord& record, const Span& span,
                                  int generation,
                                  const std::string& dependency);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_SLURM_JOBS_H_
