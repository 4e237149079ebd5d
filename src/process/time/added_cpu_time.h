// Adds the CPU time used on other nodes to the raw results of getrusage(2),
// times(2) and clock_gettime(2), since each kernel only knows its own part.
// Used by both supervisors and by usage_calls.cc.
#ifndef SSI_PROCESS_TIME_ADDED_CPU_TIME_H_
#define SSI_PROCESS_TIME_ADDED_CPU_TIME_H_

#include <cstddef>
#include <span>

#include "base/clock.h"
#include "process/image.h"

namespace ssi {

// Each function is a no-op if `bytes` is too short.

// Adds to ru_utime and ru_stime, the first fields of a struct rusage.
void AddToRusage(std::span<std::byte> bytes, const CpuTime& more);
// Adds to two adjacent fields of a struct tms: user time, then system time.
void AddToTicks(std::span<std::byte> bytes, const CpuTime& more);
void AddToTimespec(std::span<std::byte> bytes, Nanos more);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_ADDED_CPU_TIME_H_
