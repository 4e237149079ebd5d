// Reads a process's CPU clock, which is much cheaper than reading /proc.
#ifndef SSI_PROCESS_TIME_TOTAL_CPU_TIME_H_
#define SSI_PROCESS_TIME_TOTAL_CPU_TIME_H_

#include <ctime>
#include <optional>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi {

// Returns nullopt if the process is gone.
inline std::optional<Nanos> TotalCpuTimeOf(HostPid pid) {
  clockid_t clock = 0;
  timespec total{};
  return ::clock_getcpuclockid(Raw(pid), &clock) == 0 &&
                 ::clock_gettime(clock, &total) == 0
             ? std::optional(InNanos(total))
             : std::nullopt;
}

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_TOTAL_CPU_TIME_H_
