// The report of `ssirun --explain`: turns syscall counts into an estimate of
// the cost of running remotely, and formats it. Used by Explainer and
// HomeSupervisor; ssi-job parses --assume with it.
#ifndef SSI_JOB_EXPLAIN_EXPLAIN_REPORT_H_
#define SSI_JOB_EXPLAIN_EXPLAIN_REPORT_H_

#include <string>
#include <string_view>

#include "balancer/costs.h"
#include "base/result.h"
#include "proto/control.pb.h"
#include "supervisor/call_tally.h"

namespace ssi {

// Parses any subset of "call=80,hop=30,rate=500" (microseconds, milliseconds,
// MB/s). Omitted values are the balancer's defaults.
Result<balancer::Costs> ParseAssumptions(std::string_view text);

void DescribeTally(const supervisor::CallTally& tally,
                   const balancer::Costs& assumed,
                   wire::Explanation& explanation);

// Formats the report for an 80-column terminal.
std::string ExplanationText(const wire::Explanation& explanation);

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_EXPLAIN_REPORT_H_
