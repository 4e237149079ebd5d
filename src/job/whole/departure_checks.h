// Inspects a job's processes through /proc before and during a whole-job
// migration. Used by JobDeparture; `root` is the job's first process.
#ifndef SSI_JOB_WHOLE_DEPARTURE_CHECKS_H_
#define SSI_JOB_WHOLE_DEPARTURE_CHECKS_H_

#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi {

// Returns the process tree without zombies.
std::vector<HostPid> LivingOf(HostPid root);
std::uint64_t MemoryBelow(HostPid root);
Status CheckNoneIsPaused(HostPid root);
Status CheckNoneIsConnected(HostPid root);
// Refuses what only a restart may give up: the machine's System V segments, and
// the outgoing connections of a job that `reconnects`.
Status CheckLeavesNothingBehind(HostPid root, bool reconnects);
bool WritesNamedFile(HostPid pid);

// For each living process, the pending signals of the kinds that users send. If
// this changes while the job is stopped, its image is out of date.
using PendingKills = std::map<HostPid, std::uint64_t>;
PendingKills PendingKillsBelow(HostPid root);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_DEPARTURE_CHECKS_H_
