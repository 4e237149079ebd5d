// Estimates the remaining timeout of a sleeping thread's syscall. The kernel
// discards it for the syscalls that fail with EINTR on a stop (signal(7)), so
// it is derived from /proc/TID/sched, which shows when the thread last ran, on
// its CPU's clock. Used by Freeze() and TracedAtHome.
#ifndef SSI_STAND_IN_SLEEP_SAMPLE_H_
#define SSI_STAND_IN_SLEEP_SAMPLE_H_

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "process/image.h"
#include "process/procfs/thread_call.h"
#include "stand_in/held_wait.h"

namespace ssi {

struct SleepSample {
  std::uint64_t number = 0;  // syscall number
  CallArgs args{};
  Nanos limit{};  // the full timeout
  std::int64_t cpu = 0;
  std::uint64_t sleeps = 0;  // voluntary context switches
  Nanos ran{};
};

// Returns whether the futex operation is FUTEX_WAIT, whose timeout is relative.
bool IsFutexWait(const CallArgs& args);

// Returns the timeout of a syscall whose remaining time the kernel does not
// preserve; nullopt for other syscalls, or if there is no timeout.
std::optional<Nanos> UnpreservedTimeout(HostPid process, HostPid thread, int nr,
                                        const CallArgs& args);

// Samples a thread before it is stopped. Returns nullopt unless it sleeps in
// such a syscall and the kernel provides the scheduler data.
std::optional<SleepSample> SampleSleep(HostPid process, HostPid thread,
                                       const ThreadCall& call);

// Call once the thread has stopped. Returns its syscall and deadline, which is
// never too early, and too late only if the sleep was interrupted before.
// Returns nullopt if the thread has run in between, or is on another CPU, whose
// clock may differ.
std::optional<WaitDeadline> EstimateDeadline(const SleepSample& mark,
                                             HostPid thread);

}  // namespace ssi

#endif  // SSI_STAND_IN_SLEEP_SAMPLE_H_
