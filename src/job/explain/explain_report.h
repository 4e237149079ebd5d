// What `ssirun --explain` says.
#ifndef SSI_JOB_EXPLAIN_EXPLAIN_REPORT_H_
#define SSI_JOB_EXPLAIN_EXPLAIN_REPORT_H_

#include <string>
#include <string_view>

#include "balancer/costs.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "supervisor/call_tally.h"

namespace ssi {

// "call=80,hop=30,rate=500", any of them: microseconds, milliseconds, MB/s.
// The rest is what the balancer begins with.
Result<balancer::Costs> ParseAssumptions(std::string_view text);

void DescribeTally(const supervisor::CallTally& tally,
                   const balancer::Costs& assumed,
                   wire::Explanation& explanation);

// For people, 80 columns wide.
std::string ExplanationText(const wire::Explanation& explanation);

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_EXPLAIN_REPORT_H_
