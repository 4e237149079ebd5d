// Java and psutil know a process by its pid and the start time in
// /proc/PID/stat, which a restore cannot set. So that file is covered by a copy
// with the former time, for the programs that use them and their descendants.
//
// Threads: the event loop thread of the job's init.
#ifndef SSI_CHECKPOINT_PROCESSES_START_TIMES_H_
#define SSI_CHECKPOINT_PROCESSES_START_TIMES_H_

#include <span>

#include "base/ids.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// For these two, the job must be stopped. CRIU then reads the copies too.
void SaveStartTimes(std::span<const HostPid> processes, Manifest& manifest);
void RestoreStartTimes(const Manifest& manifest);

// Brings the other fields of the copies up to date. Returns whether any is
// left.
bool RefreshCoveredStats();

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_START_TIMES_H_
