#ifndef SSI_PROCESS_PROCFS_SCHED_TIME_H_
#define SSI_PROCESS_PROCFS_SCHED_TIME_H_

#include <sys/types.h>

#include <optional>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi {

// How long a thread has computed or waited for a CPU so far, from
// /proc/PID/task/TID/schedstat (Documentation/scheduler/sched-stats.rst).
// `tasks`: the folder. Nothing for a thread that has ended.
std::optional<Nanos> BusyTimeOf(int tasks, pid_t thread);
// Of all threads that a process has now.
Nanos BusyTimeOf(HostPid process);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_SCHED_TIME_H_
