// Finds out what a submission needs to know of the site and of this
// installation. A loop of submissions asks only once a minute.
#ifndef SSI_TASKS_SUBMITTED_SITE_FACTS_H_
#define SSI_TASKS_SUBMITTED_SITE_FACTS_H_

#include <string>

#include "slurm/site_rules.h"
#include "tasks/submitted/queue.pb.h"

namespace ssi::queue {

// Completes `job.slurm()`, which has its state directory and its cluster.
Result<slurm::SiteRules> LearnSite(Job& job);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_SITE_FACTS_H_
