// Predicts how a file syscall of a process at home would be handled if the
// process were remote: on that node, by write-behind, or as the call table
// says. Inspects fds and paths through /proc. Used by Explainer.
#ifndef SSI_JOB_EXPLAIN_FILE_CALL_PREDICTION_H_
#define SSI_JOB_EXPLAIN_FILE_CALL_PREDICTION_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "supervisor/call_tally.h"

namespace ssi {

// PredictPathCall() is for calls on paths (supervisor::IsPathCall),
// PredictDataCall() for reads and writes. `directories` are those shared with
// other nodes.
supervisor::DataRoute PredictPathCall(
    HostPid thread, int call, const supervisor::CallArgs& args,
    const std::vector<std::string>& directories);
supervisor::DataRoute PredictDataCall(
    HostPid process, int call, int descriptor,
    const std::vector<std::string>& directories);

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_FILE_CALL_PREDICTION_H_
