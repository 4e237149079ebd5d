// A checkpoint replaces mapped files that have been removed by copies
// (conversion_plan.h). That would cut the job off from a process outside it
// that uses the same file, so such a job cannot be saved.
#ifndef SSI_CHECKPOINT_MEMORY_OUTSIDE_SHARERS_H_
#define SSI_CHECKPOINT_MEMORY_OUTSIDE_SHARERS_H_

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/memory/conversion_plan.h"

namespace ssi::checkpoint {

// In the job's namespaces. Asks the relay, if there is one.
Status CheckNoOutsideSharers(const ConversionPlan& plan);

// The relay's answer to that query: a description of such a process, or "".
std::string FindOutsideSharer(HostPid supervisor, const std::string& query);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_OUTSIDE_SHARERS_H_
