// Entry points of `ssictl up` and `ssictl down`, which choose between srun and
// ssh. Called by bin/ssictl_up.cc.
#ifndef SSI_NODE_UP_BATCH_JOB_H_
#define SSI_NODE_UP_BATCH_JOB_H_

#include "base/result.h"
#include "node/up/cluster_down.h"
#include "node/up/cluster_up.h"
#include "node/up/report.h"

namespace ssi::up {

// In a batch job and without explicit hosts, these act on the job's machines.
// Otherwise they are the same as BringUp and BringDown.
Result<bool> BringUpHere(const UpOptions& options, Report& report);
Result<bool> BringDownHere(const DownOptions& options, Report& report);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_BATCH_JOB_H_
