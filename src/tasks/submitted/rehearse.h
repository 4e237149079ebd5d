// The caller's side of `ssibatch --ssi-rehearse`: submits a short job, and
// prints what its runner reports (runner/rehearsed_script.cc).
#ifndef SSI_TASKS_SUBMITTED_REHEARSE_H_
#define SSI_TASKS_SUBMITTED_REHEARSE_H_

#include <string>

#include "base/result.h"
#include "slurm/site_rules.h"
#include "tasks/submitted/queue.pb.h"

namespace ssi::queue {

// `job` is planned as for its real submission. Returns the exit status.
Result<int> Rehearse(const slurm::SiteRules& site, Job job,
                     const std::string& script);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_REHEARSE_H_
