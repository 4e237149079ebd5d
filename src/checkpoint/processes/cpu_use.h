#ifndef SSI_CHECKPOINT_PROCESSES_CPU_USE_H_
#define SSI_CHECKPOINT_PROCESSES_CPU_USE_H_

#include <span>

#include "checkpoint/manifest.pb.h"
#include "process/image.h"

namespace ssi::checkpoint {

// Restored processes are new to the kernel, so their CPU clocks would jump back
// to zero. These carry the time over, as for a process that comes home. The job
// is stopped.

void SaveCpuUse(std::span<const HostPid> processes, Manifest& manifest);
void RestoreCpuUse(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_CPU_USE_H_
