// Call table rows for clocks, timers and sleeps. The process uses the remote
// node's clocks; a time namespace continues MONOTONIC and BOOTTIME from home's
// values. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_TIME_H_
#define SSI_SUPERVISOR_CALLS_TIME_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr std::uint32_t kTimexSize = 208;
inline constexpr Note kRealtime =
    "CLOCK_REALTIME is forwarded to the home node if the clocks differ by "
    "over a second, or with --home-clock";
// CPU clocks of the caller itself: clock ids -1 to -8 (pid 0 in the id).
inline constexpr std::uint32_t kOwnCpuClock = 0xfffffff8;

// CPU clock of any thread: negative, with CPUCLOCK_PERTHREAD_MASK |
// CPUCLOCK_SCHED.
inline constexpr std::uint32_t kThreadCpuClock = 0x80000006;
inline constexpr std::uint32_t kCpuClockKind = 7;

inline constexpr ArgRule kGetTimeRules[] = {
    If(0, 0, CallClass::kLocal),
    If(0, 1, CallClass::kLocal),
    If(0, 4, CallClass::kLocal),
    If(0, 5, CallClass::kLocal),
    If(0, 6, CallClass::kLocal),
    If(0, 7, CallClass::kLocal),
    If(0, 11, CallClass::kLocal),
    If(0, 2, CallClass::kBoth, Special::kCpuTime, 0xfffffffe, "CPU time"),
    If(0, kOwnCpuClock, CallClass::kBoth, Special::kCpuTime, kOwnCpuClock,
       "CPU time"),
    If(0, kThreadCpuClock, CallClass::kBoth, Special::kCpuTime,
       kThreadCpuClock | kCpuClockKind, "CPU time of another thread"),
};
inline constexpr ArgRule kGetResolutionRules[] = {
    If(0, 0, CallClass::kLocal, Special::kNone, 0xfffffff8, "clocks 0-7"),
    If(0, 11, CallClass::kLocal),
    If(0, kOwnCpuClock, CallClass::kLocal, Special::kNone, kOwnCpuClock),
};
// Absolute sleeps also use the clock that the caller reads.
inline constexpr ArgRule kSleepRules[] = {
    If(0, 0, CallClass::kLocalTold, Special::kSleep, 0xfffffffe,
       "REALTIME, MONOTONIC"),
    If(0, 7, CallClass::kLocalTold, Special::kSleep),
    If(0, 11, CallClass::kLocalTold, Special::kSleep),
    If(0, 2, CallClass::kLocalTold, Special::kSleep, 0xfffffffe, "CPU time"),
    If(0, kOwnCpuClock, CallClass::kLocalTold, Special::kSleep, kOwnCpuClock,
       "CPU time"),
};

inline constexpr Note kCpuTimes =
    "CPU-time timers count both nodes, based on usage reports";

inline constexpr CallRow kTimeCalls[] = {
    Told(35, "nanosleep", Special::kSleep)
        .With(Timeout{Timeout::kTimespec, 0, true, 1}),
    Home(36, "getitimer", {kInt, Out(32)}, kCpuTimes).With(Special::kTimer),
    Home(37, "alarm", {kInt32}),
    Home(38, "setitimer", {kInt, In(32), Out(32)}, kCpuTimes)
        .With(Special::kTimer),
    Local(96, "gettimeofday", kRealtime),
    Both(98, "getrusage", {kInt, Out(144)}, Special::kCpuTime,
         "CPU time of both nodes; page faults and context switches are the "
         "stand-in's"),
    Both(100, "times", {Out(32)}, Special::kCpuTime, "CPU time of both nodes"),
    Home(159, "adjtimex", {InOut(kTimexSize, OutRule::kAlways)}),
    Home(164, "settimeofday", {In(16), In(8)}),
    Local(201, "time", kRealtime),
    // The kernel writes the timer id before it looks up the clock's process.
    Home(222, "timer_create", {kInt, In(64), InOut(4, OutRule::kChanged)},
         kCpuTimes)
        .With(kCreatesTimer),
    Home(223, "timer_settime", {kInt, kFlags, In(32), Out(32)}, kCpuTimes)
        .With(Special::kTimer),
    Home(224, "timer_gettime", {kInt, Out(32)}, kCpuTimes)
        .With(Special::kTimer),
    Home(225, "timer_getoverrun", {kInt}),
    Home(226, "timer_delete", {kInt}),
    Home(227, "clock_settime", {kInt, In(16)}),
    Home(228, "clock_gettime", {kInt, Out(16)}, kRealtime).With(kGetTimeRules),
    Home(229, "clock_getres", {kInt, Out(16)}).With(kGetResolutionRules),
    Home(230, "clock_nanosleep", {kInt, kFlags, In(16), MaybeOut(16)},
         "sleeps on the same clock that the process reads")
        .With(kSleepRules)
        .With(Timeout{Timeout::kTimespec, 2, true, 3}),
    Home(305, "clock_adjtime", {kInt, InOut(kTimexSize)}),
};

// With `ssirun --home-clock` these replace the rows above, so that all uses of
// CLOCK_REALTIME refer to home's clock (FindHomeClockCall).
inline constexpr ArgRule kGetOtherTimeRules[] = {
    If(0, 1, CallClass::kLocal),
    If(0, 4, CallClass::kLocal),
    If(0, 6, CallClass::kLocal),
    If(0, 7, CallClass::kLocal),
};
inline constexpr ArgRule kRealtimeFutexRules[] = {
    IfNull(3, CallClass::kLocal),
    If(1, 0x100, CallClass::kLocalTold, Special::kSleep, 0x100,
       "FUTEX_CLOCK_REALTIME"),
    If(1, 0, CallClass::kLocalTold, Special::kSleep, 0x7f),
};
inline constexpr CallRow kHomeClockCalls[] = {
    Home(96, "gettimeofday", {Out(16), Out(8)}),
    Home(201, "time", {Out(8)}),
    Local(202, "futex").With(kRealtimeFutexRules),
    Home(228, "clock_gettime", {kInt, Out(16)}).With(kGetOtherTimeRules),
    Home(230, "clock_nanosleep", {kInt, kFlags, In(16), MaybeOut(16)}),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_TIME_H_
