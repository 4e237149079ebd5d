// Keeps a job from running while it is detached for CRIU. Being stopped is not
// enough, since anybody may send SIGCONT, and the calls that the undo log traps
// would then fail with ENOSYS. Each thread is therefore put into pause(2) with
// all signals blocked.
#ifndef SSI_CHECKPOINT_PROCESSES_PARKED_THREADS_H_
#define SSI_CHECKPOINT_PROCESSES_PARKED_THREADS_H_

#include <functional>
#include <span>
#include <string>

#include "process/tracing/shared_tracer.h"

namespace ssi::checkpoint {

// Calls `dump` while the stopped `processes` are parked and detached. Then puts
// the real registers and signal masks into the threads and into `images`.
Status DumpParked(SharedTracer& tracer, std::span<const HostPid> processes,
                  const std::string& images,
                  const std::function<Status()>& dump);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PARKED_THREADS_H_
