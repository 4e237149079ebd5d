// Carries the CPU time of a job's processes across a restart
// (process/time/cpu_offsets.h). Called by TakeCheckpoint and RestoreJob.
#ifndef SSI_CHECKPOINT_PROCESSES_CPU_USE_H_
#define SSI_CHECKPOINT_PROCESSES_CPU_USE_H_

#include <span>

#include "checkpoint/manifest.pb.h"
#include "process/image.h"

namespace ssi::checkpoint {

// Restored processes are new to the kernel, so their CPU clocks would restart
// at zero. The offsets are applied as for a process that migrates home. The job
// must be stopped.

void SaveCpuUse(std::span<const HostPid> processes, Manifest& manifest);
void RestoreCpuUse(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_CPU_USE_H_
