// Reads and installs the CPU time offsets of a stopped process: the time that
// it adds to its kernel's count (cpu_clocks.h, usage_calls.h). Writes through
// /proc/PID/mem. Used when a process leaves or returns home, and by
// checkpoints.
#ifndef SSI_PROCESS_TIME_CPU_OFFSETS_H_
#define SSI_PROCESS_TIME_CPU_OFFSETS_H_

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// Both use only the image's pid, threads, areas, files and `cpu_elsewhere`.
// `living` is a live thread of the process.

Status ReadCpuOffsets(HostPid living, ProcessImage& image);
Status WriteCpuOffsets(HostPid living, const ProcessImage& image,
                       bool may_patch_libc);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CPU_OFFSETS_H_
