// Captures the user context of a stopped process into an image (CRIU's "dump"),
// using ptrace(2), /proc and syscalls injected into the process. Called by the
// stand-in at home and by Body on a remote node.
#ifndef SSI_PROCESS_CAPTURE_H_
#define SSI_PROCESS_CAPTURE_H_

#include <array>
#include <cstddef>
#include <span>
#include <vector>

#include "base/result.h"
#include "process/image.h"
#include "process/memory/vmas.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Captures the state of a stopped thread that is readable without executing
// anything in it. `tracee` must be stopped in the signal delivery path.
//
// Call this before the first injected syscall. A restartable sequence (rseq(2))
// must not continue on another CPU's data, so a thread inside one gets its ip
// set to the abort handler, in the image and in the tracee, as the kernel does
// when it changes a thread's CPU.
Result<ThreadImage> CaptureThread(const Tracee& tracee, HomePid tid);

// Captures the memory layout (except brk), limits and names from
// /proc/PID/stat, auxv and status. `living` is a thread that has not exited, so
// that /proc shows the memory. The image's tids must be valid on this machine.
Status CaptureFromProc(HostPid living, ProcessImage& image);

// Captures the state that only the process itself can query: brk, the signal
// actions and the prctl settings.
Status CaptureByCalls(CallRunner& runner, ProcessImage& image);
// Like CaptureByCalls(), for a caller that already tracks the actions and
// settings: captures only brk and the state that can change unobserved.
Status CaptureUntrackedState(CallRunner& runner, ProcessImage& image);

// Returns a bit mask of the allocated protection keys, or -1 if they are
// unsupported.
Result<std::int64_t> AllocatedKeys(CallRunner& runner);

// Queries for the state that only the thread itself can read: its alternate
// signal stack, clear-child-tid address and TSC mode. `space` is
// kThreadQueryBytes bytes of scratch memory in the process.
constexpr std::size_t kThreadQueryBytes = 64;
std::array<AgentCall, 3> ThreadStateQueries(RemoteAddr space);
Status ReadThreadStateResults(CallRunner& runner,
                              std::span<const AgentCall> answers,
                              ThreadImage& thread);

// Append the syscalls with which a thread unregisters its rseq area, robust
// list and tid address, so that its memory can be unmapped, or registers them
// again.
void AddUnregister(CallBatch& batch, const ThreadImage& thread);
void AddRegister(CallBatch& batch, const ThreadImage& thread);

}  // namespace ssi

#endif  // SSI_PROCESS_CAPTURE_H_
