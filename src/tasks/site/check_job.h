// Home's side of `ssictl workers check`: submits one short job as a pool would,
// and collects what it finds on the compute node (node_probes.h).
#ifndef SSI_TASKS_SITE_CHECK_JOB_H_
#define SSI_TASKS_SITE_CHECK_JOB_H_

#include <string>

#include "base/result.h"
#include "node/up/report.h"
#include "slurm/workers/pool.pb.h"
#include "tasks/site/site.pb.h"

namespace ssi::site {

// `settings` are those of up::PreparePool(). Blocks until the job is over. A
// signal cancels the job.
Result<Findings> RunCheckJob(const workers::Settings& settings,
                             const std::string& checkpoints,
                             up::Report& report);

}  // namespace ssi::site

#endif  // SSI_TASKS_SITE_CHECK_JOB_H_
