#ifndef SSI_PROCESS_TIME_CPU_OFFSETS_H_
#define SSI_PROCESS_TIME_CPU_OFFSETS_H_

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// The CPU time that a stopped process adds to what its kernel has counted
// (cpu_clocks.h and usage_calls.h). Of the image these use pid, threads, areas,
// files and `cpu_elsewhere`. `living`: a thread of the process.

Status ReadCpuOffsets(HostPid living, ProcessImage& image);
Status WriteCpuOffsets(HostPid living, const ProcessImage& image,
                       bool may_patch_libc);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CPU_OFFSETS_H_
