// Reads the time that threads have spent running or runnable from
// /proc/PID/task/TID/schedstat (Documentation/scheduler/sched-stats.rst). Used
// mainly by the daemon to measure load.
#ifndef SSI_PROCESS_PROCFS_SCHED_TIME_H_
#define SSI_PROCESS_PROCFS_SCHED_TIME_H_

#include <sys/types.h>

#include <optional>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi {

// Returns a thread's CPU time plus its time waiting for a CPU, or nullopt if it
// has exited. `tasks` is an fd for /proc/PID/task.
std::optional<Nanos> BusyTimeOf(int tasks, pid_t thread);
// Returns the sum over the current threads of a process.
Nanos BusyTimeOf(HostPid process);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_SCHED_TIME_H_
