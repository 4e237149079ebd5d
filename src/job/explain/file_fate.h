// Predicts how a file syscall of a process at home would be handled if the
// process were remote: on that node, by write-behind, or as the call table
// says. Inspects fds and paths through /proc. Used by Explainer.
#ifndef SSI_JOB_EXPLAIN_FILE_FATE_H_
#define SSI_JOB_EXPLAIN_FILE_FATE_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "supervisor/call_tally.h"

namespace ssi {

// FateOfName() is for calls on paths (supervisor::IsPathCall), FateOfData() for
// reads and writes. `directories` are those shared with other nodes.
supervisor::DataRoute FateOfName(HostPid thread, int call,
                                const supervisor::CallArgs& args,
                                const std::vector<std::string>& directories);
supervisor::DataRoute FateOfData(HostPid process, int call, int descriptor,
                                const std::vector<std::string>& directories);

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_FILE_FATE_H_
