// Derives ssid's options from the batch job in which it runs. Used by
// bin/ssid.cc.
#ifndef SSI_NODE_UP_WORKER_OPTIONS_H_
#define SSI_NODE_UP_WORKER_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/options.h"
#include "node/up/allocation.h"

namespace ssi::up {

// Sets the job and its presumed end. `time_limit` counts from now; 0: unknown.
void ReadBatchJob(const BatchEnvironment& around, const Clock& clock,
                  Nanos time_limit, AllocationOptions& allocation);

// Returns HOST-JOBID, without domains, as a valid node name.
std::string WorkerName(const BatchEnvironment& around, const std::string& job);

// Returns the job's share of this machine, without a name.
AllocatedNode WorkerShare(const BatchEnvironment& around);

// Like CpusOfJob. If the job has more CPUs than are `allowed`, adds the numbers
// of CPUs that do not exist, to which nothing is ever pinned.
std::vector<unsigned> WorkerCpus(std::vector<unsigned> allowed, unsigned count,
                                 std::uint64_t place);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_WORKER_OPTIONS_H_
