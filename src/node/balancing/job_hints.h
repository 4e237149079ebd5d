#ifndef SSI_NODE_BALANCING_JOB_HINTS_H_
#define SSI_NODE_BALANCING_JOB_HINTS_H_

#include <vector>

#include "balancer/policy.h"
#include "proto/control.pb.h"

namespace ssi {

// What the user has said of a job (ssirun --near, --mem, --cpu-bound,
// --io-bound), put into what is known of one of its processes.
void ApplyHints(const wire::RegisterJob& job, balancer::ProcessView& process);

// Memory that a process of the job will have, which computes with `work`
// threads, as its user says; 0: he says nothing of it.
std::uint64_t NeedOf(const wire::RegisterJob& job, double work);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_JOB_HINTS_H_
