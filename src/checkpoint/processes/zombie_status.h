// Obtains the exit statuses of zombies that /proc does not show, by injecting
// waitid(2) with WNOWAIT into their parents. NamespaceCriuLauncher passes them
// to CRIU through ProcOverlay.
#ifndef SSI_CHECKPOINT_PROCESSES_ZOMBIE_STATUS_H_
#define SSI_CHECKPOINT_PROCESSES_ZOMBIE_STATUS_H_

#include <map>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Returns wait statuses by pid. The kernel hides the status of a non-dumpable
// process (prctl(2), PR_SET_DUMPABLE), which includes killed processes that
// CRIU has recreated. Only stopped parents are queried. `guardian` is as for
// JobTreesOf.
Result<std::map<HostPid, int>> HiddenExitStatuses(HostPid guardian);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_ZOMBIE_STATUS_H_
