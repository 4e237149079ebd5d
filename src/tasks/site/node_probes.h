// The job of `ssictl workers check`: tries on a compute node what a worker and
// its tasks need.
#ifndef SSI_TASKS_SITE_NODE_PROBES_H_
#define SSI_TASKS_SITE_NODE_PROBES_H_

#include <string>

#include "base/result.h"

namespace ssi::site {

// Prints each finding at once (findings.h), since the job may be killed.
//
// Threads: forks, so the process must be single-threaded.
Status ProbeNode(const std::string& question_path);

}  // namespace ssi::site

#endif  // SSI_TASKS_SITE_NODE_PROBES_H_
