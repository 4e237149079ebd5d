// Gives a stand-in an fd for a mapped file that the supervisor holds open, so
// that a returning process can map it again even if its path has changed.
#ifndef SSI_DEPUTY_STAND_IN_REOPEN_FILE_H_
#define SSI_DEPUTY_STAND_IN_REOPEN_FILE_H_

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// Returns the new fd in `thread`, whose calls `runner` executes. `file` is
// ours, and `path` is the name under which the process has mapped it.
Result<int> ReopenInStandIn(CallRunner& runner, HostPid thread, int file,
                            const std::string& path);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_REOPEN_FILE_H_
