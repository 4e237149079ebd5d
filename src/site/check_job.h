// Home's side of `ssictl workers check`: submits one short job as a pool would,
// and collects what it finds on the compute node (node_probes.h).
#ifndef SSI_SITE_CHECK_JOB_H_
#define SSI_SITE_CHECK_JOB_H_

#include <string>

#include "base/result.h"
#include "site/site.pb.h"
#include "up/report.h"
#include "workers/pool.pb.h"

namespace ssi::site {

// `settings` are those of up::PreparePool(). Blocks until the job is over. A
// signal cancels the job.
Result<Findings> RunCheckJob(const workers::Settings& settings,
                             const std::string& checkpoints,
                             up::Report& report);

}  // namespace ssi::site

#endif  // SSI_SITE_CHECK_JOB_H_
