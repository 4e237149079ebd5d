#ifndef SSI_CHECKPOINT_PROCESSES_STOP_NOTICES_H_
#define SSI_CHECKPOINT_PROCESSES_STOP_NOTICES_H_

#include <span>

#include "base/ids.h"

namespace ssi::checkpoint {

// With a process that is stopped its parent gets a SIGCHLD, which says so. Some
// do as their children then: script(1) stops itself. Puts one that says nothing
// in the place of those that wait in the queues of `processes`, which are all
// stopped: only one waits at a time, and the end of another child, which came
// later, has none of its own.
void ReplaceStopNotices(std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_STOP_NOTICES_H_
