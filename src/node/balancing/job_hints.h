// Applies the user's hints about a job (ssirun --near, --mem, --cpu-bound,
// --io-bound) to the policy's view of its processes. Used by Balancing
// and the daemon's initial placement.
#ifndef SSI_NODE_BALANCING_JOB_HINTS_H_
#define SSI_NODE_BALANCING_JOB_HINTS_H_

#include <vector>

#include "balancer/policy.h"
#include "proto/control.pb.h"

namespace ssi {

void ApplyHints(const wire::RegisterJob& job, balancer::ProcessView& process);

// Returns the declared memory requirement for a process of the job that has
// `work` runnable threads, or 0 if there is none.
std::uint64_t DeclaredMemory(const wire::RegisterJob& job, double work);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_JOB_HINTS_H_
