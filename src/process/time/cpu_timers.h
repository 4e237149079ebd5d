// Reads, stops and rearms a process's CPU-time timers: those of setitimer(2),
// and those of timer_create(2) on a CPU clock. Uses /proc/PID/timers and
// syscalls executed in the process. Called by the stand-in and by home_calls,
// which emulates these timers while the process is remote.
#ifndef SSI_PROCESS_TIME_CPU_TIMERS_H_
#define SSI_PROCESS_TIME_CPU_TIMERS_H_

#include <signal.h>
#include <sys/time.h>
#include <sys/types.h>
#include <time.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// One POSIX timer in /proc/PID/timers (proc_pid_timers(5)).
struct TimerLine {
  int id = 0;
  int signal = 0;
  std::uint64_t value = 0;  // sigev_value
  bool silent = false;      // SIGEV_NONE
  pid_t to_thread = 0;      // SIGEV_THREAD_ID; 0: for the process
  clockid_t clock = 0;
};
// Skips malformed entries.
std::vector<TimerLine> ParseTimers(std::string_view text);
// Returns an empty list if the process is gone.
std::vector<TimerLine> ReadTimers(HostPid process);

// A decoded CPU clock id.
struct CpuClock {
  pid_t id = 0;  // pid or tid; 0: the caller
  bool thread = false;
  bool user_only = false;
  bool operator==(const CpuClock&) const = default;
};
// Returns nullopt if `clock` is not a CPU clock (MAKE_PROCESS_CPUCLOCK in
// include/linux/posix-timers_types.h).
std::optional<CpuClock> CpuClockOf(clockid_t clock);

struct CpuTimer {
  enum class Of : std::uint8_t { kVirtual, kProfile, kPosix };
  Of of = Of::kPosix;
  bool user_only = false;
  HostPid thread{};                 // the measured thread; 0: the whole process
  std::chrono::nanoseconds left{};  // 0: disarmed
  std::chrono::nanoseconds interval{};  // 0: one-shot
  TimerLine line;                       // an interval timer sets only `signal`
};

// Returns the timer for `line`, or nullopt if it does not measure this
// process's CPU time. `maker` is the thread that created it, or 0 if unknown.
// Returns kUnsupported, with a message for the user, if the timer measures its
// creator and that thread cannot be determined.
Result<std::optional<CpuTimer>> CpuTimerOf(const TimerLine& line,
                                           HostPid process, HostPid maker);

// Rounds up to a microsecond, because 0 would disarm a timer.
timeval InTimeval(std::chrono::nanoseconds value);

// Builds the siginfo for a POSIX timer signal that ssi sends in the kernel's
// place. Unlike the kernel's, it is not tied to the timer. It carries a marker
// in a field that programs do not read (si_sys_private).
siginfo_t TimerSignal(const TimerLine& timer, int overrun);
bool IsMarked(const siginfo_t& info);
void RemoveMark(siginfo_t& info);

// Returns a process's POSIX CPU timers and its armed interval timers. Returns
// kUnsupported, with a message for the user, if the thread that a timer
// measures cannot be determined.
Result<std::vector<CpuTimer>> ReadCpuTimers(CallRunner& runner,
                                            HostPid process);

// Arm the timers with `left` and `interval`, or disarm them. Either discards a
// signal that a POSIX timer has queued (posixtimer_deliver_signal,
// kernel/signal.c).
Status ArmCpuTimers(CallRunner& runner, std::span<const CpuTimer> timers);
Status StopCpuTimers(CallRunner& runner, std::span<const CpuTimer> timers);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_CPU_TIMERS_H_
