// Patches a guest's sched_getcpu(3), through /proc/PID/mem, so that it only
// returns CPU numbers that are valid at home. capture.cc records home's CPU
// count; remote/body/body.cc applies the patch.
#ifndef SSI_PROCESS_CPU_CPU_NUMBERS_H_
#define SSI_PROCESS_CPU_CPU_NUMBERS_H_

#include <cstdint>

#include "base/result.h"
#include "process/image.h"

namespace ssi {

// The number of CPUs that this machine can have. Programs size their per-CPU
// arrays by it, and index them by sched_getcpu(3).
std::uint32_t ConfiguredCpus();

// Keeps such an index in bounds on a node with more CPUs than home: replaces
// sched_getcpu in the process's private copy of the shared C library by code
// that returns the CPU's number modulo image.home_cpu_count. That is the true
// number at home, so the patch stays. Two running threads may get the same
// number, as they may natively when one of them changes CPUs after the call.
//
// `pid` has the memory of `image`, and does not run yet. Does nothing without a
// shared C library; kRetry while a thread is inside the function.
Status BoundCpuNumbers(HostPid pid, const ProcessImage& image);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPU_NUMBERS_H_
