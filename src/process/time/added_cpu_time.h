// CPU time added to what a kernel has said that knows only a part of it.
#ifndef SSI_PROCESS_TIME_ADDED_CPU_TIME_H_
#define SSI_PROCESS_TIME_ADDED_CPU_TIME_H_

#include <cstddef>
#include <span>

#include "base/clock.h"
#include "process/image.h"

namespace ssi {

// Each does nothing where there are too few bytes.

// ru_utime and ru_stime, with which a struct rusage begins.
void AddToRusage(std::span<std::byte> bytes, const CpuTime& more);
// Two fields of a struct tms: for the user, then for the system.
void AddToTicks(std::span<std::byte> bytes, const CpuTime& more);
void AddToTimespec(std::span<std::byte> bytes, Nanos more);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_ADDED_CPU_TIME_H_
