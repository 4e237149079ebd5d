#ifndef SSI_JOB_EXPLAIN_FILE_FATE_H_
#define SSI_JOB_EXPLAIN_FILE_FATE_H_

#include <string>
#include <vector>

#include "base/ids.h"
#include "supervisor/call_tally.h"

namespace ssi {

// What would become of a read or write, which a process at home is about to
// make, if the process was away. `directories`: that other nodes see, too.
// Of a call on names (supervisor::IsOnNames), the same.
supervisor::DataFate FateOfName(HostPid thread, int call,
                                const supervisor::CallArgs& args,
                                const std::vector<std::string>& directories);
supervisor::DataFate FateOfData(HostPid process, int call, int descriptor,
                                const std::vector<std::string>& directories);

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_FILE_FATE_H_
