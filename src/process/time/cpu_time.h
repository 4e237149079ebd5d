// Reads the CPU time that another process or thread has used on this node, from
// its CPU clock (clock_getcpuclockid(3)) and /proc. Used by the supervisors for
// accounting across migrations.
#ifndef SSI_PROCESS_TIME_CPU_TIME_H_
#define SSI_PROCESS_TIME_CPU_TIME_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "process/image.h"

namespace ssi {

// The total comes from the process's CPU clock and is exact. The split between
// user and system time follows /proc/PID/stat.
Result<CpuTime> CpuTimeOf(HostPid pid);

// A thread's time on a CPU so far, in ns: the first field of
// /proc/TID/schedstat (Documentation/scheduler/sched-stats.rst).
std::optional<std::uint64_t> TimeOnCpu(HostPid thread);

// Like CpuTimeOf, for one thread.
Result<CpuTime> CpuTimeOfThread(HostPid thread);

inline CpuTime operator+(const CpuTime& a, const CpuTime& b) {
  return {a.user + b.user, a.system + b.system};
}

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CPU_TIME_H_
