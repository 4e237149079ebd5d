#ifndef SSI_CHECKPOINT_PROCESSES_HIDDEN_ENDS_H_
#define SSI_CHECKPOINT_PROCESSES_HIDDEN_ENDS_H_

#include <map>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// How processes of a job have ended that nobody has waited for, as wait(2) will
// tell it, where /proc does not: the kernel hides it where a process could not
// be dumped (prctl(2), PR_SET_DUMPABLE), and so of those that were killed and
// that criu has made again. Their parents are asked, if they are stopped.
// `guardian`: as JobTreesOf has it.
Result<std::map<HostPid, int>> HiddenEndsOf(HostPid guardian);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_HIDDEN_ENDS_H_
