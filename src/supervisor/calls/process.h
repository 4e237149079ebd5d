// Call table rows for processes and threads: ids, children, scheduling, limits
// and futexes. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_PROCESS_H_
#define SSI_SUPERVISOR_CALLS_PROCESS_H_

#include "supervisor/calls/memory.h"
#include "supervisor/calls/prctls.h"
#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

// Limit for a CPU mask. The kernel accesses at most the size of its own mask,
// which is 1 KiB for 8192 CPUs.
inline constexpr std::uint32_t kMaxCpuMask = 8192;

inline constexpr ArgRule kKnownIfPidZero[] = {
    If(0, 0, CallClass::kHomeKnown, Special::kNone, 0xffffffff, "the caller")};
inline constexpr ArgRule kPersonalityRules[] = {If(
    0, 0xffffffff, CallClass::kHome, Special::kNone, 0xffffffff, "query only")};
inline constexpr ArgRule kPrlimitRules[] = {
    IfNull(2, CallClass::kHome, "query only")};

// The mask ignores SCHED_RESET_ON_FORK (0x40000000).
inline constexpr Note kRealTime =
    "real-time scheduling is not available on a remote node";
inline constexpr std::uint32_t kPolicyMask = 0xbfffffff;
inline constexpr ArgRule kSchedulerRules[] = {
    IfComesHome(1, 1, ComesHome::kPermanent, kRealTime, kPolicyMask),
    IfComesHome(1, 2, ComesHome::kPermanent, kRealTime, kPolicyMask),
    IfComesHome(1, 6, ComesHome::kPermanent, kRealTime, kPolicyMask),
};

// A migration image cannot hold this state, so a process that had it could no
// longer be captured.
inline constexpr Note kNotCarried = "this state cannot migrate";
inline constexpr ArgRule kArchPrctlRules[] = {
    IfComesHome(0, 0x1012, ComesHome::kForNow, kNotCarried),  // SET_CPUID
    IfComesHome(0, 0x4002, ComesHome::kForNow, kNotCarried),  // LAM
    IfComesHome(0, 0x4004, ComesHome::kForNow, kNotCarried),
    IfComesHome(0, 0x5001, ComesHome::kForNow, kNotCarried),  // SHSTK_ENABLE
    IfComesHome(0, 0x5002, ComesHome::kForNow, kNotCarried),
    IfComesHome(0, 0x5003, ComesHome::kForNow, kNotCarried),
    IfComesHome(0, 0x5004, ComesHome::kForNow, kNotCarried),
};

// FUTEX_WAIT (0) is the only operation with a relative timeout. When a freeze
// interrupts it, the kernel does not report the remaining time.
inline constexpr ArgRule kFutexRules[] = {
    IfNull(3, CallClass::kLocal, "no timeout"),
    If(1, 0, CallClass::kLocalTold, Special::kSleep, 0x7f,
       "FUTEX_WAIT with a timeout: the start time is recorded"),
};

// Every kernel accepts a 32-byte rseq area. Other sizes depend on the kernel,
// and the C library chose its size for home's.
inline constexpr ArgRule kRseqRules[] = {
    If(1, 32, CallClass::kLocal, Special::kNone, 0xffffffff, "32 bytes")};

inline constexpr Note kNewTaskNote =
    "created both at home, which assigns its id, and on its parent's node; "
    "comes home if it creates namespaces or shares memory permanently";
inline constexpr Note kNewProgram =
    "executed at home; the old memory is discarded without being transferred";

inline constexpr CallRow kProcessCalls[] = {
    Local(24, "sched_yield"),
    Local(39, "getpid"),
    Lifecycle(56, "clone", kNewTaskNote),
    Lifecycle(57, "fork", kNewTaskNote),
    Lifecycle(58, "vfork", kNewTaskNote),
    Lifecycle(59, "execve", kNewProgram),
    Lifecycle(60, "exit", "the thread exits on both nodes"),
    Home(61, "wait4",
         {kInt, Out(4, OutRule::kPositive), kFlags,
          Out(144, OutRule::kPositive)}),
    Home(97, "getrlimit", {kInt, Out(16)}),
    Home(109, "setpgid", {kInt, kInt}),
    Home(110, "getppid", {}),
    Known(111, "getpgrp", {}),
    Home(112, "setsid", {}),
    Home(121, "getpgid", {kInt}).With(kKnownIfPidZero).With(kOwnPid),
    Home(124, "getsid", {kInt}).With(kKnownIfPidZero).With(kOwnPid),
    Both(135, "personality", {kInt}, Special::kPersonality)
        .With(kPersonalityRules),
    Home(140, "getpriority", {kInt, kInt}),
    Both(141, "setpriority", {kInt, kInt, kInt}, Special::kPriority),
    Home(142, "sched_setparam", {kInt, In(4)}),
    Home(143, "sched_getparam", {kInt, Out(4)}),
    Both(144, "sched_setscheduler", {kInt, kFlags, In(4)}, Special::kPriority)
        .With(kSchedulerRules),
    Home(145, "sched_getscheduler", {kInt}),
    Home(146, "sched_get_priority_max", {kInt}),
    Home(147, "sched_get_priority_min", {kInt}),
    Home(148, "sched_rr_get_interval", {kInt, Out(16)}),
    Home(153, "vhangup", {}),
    Local(154, "modify_ldt"),
    Else(ForNow(157, "prctl",
                {kInt, Kind(ArgKind::kPrctl), Kind(ArgKind::kPrctl),
                 Kind(ArgKind::kPrctl), Kind(ArgKind::kPrctl)},
                "unknown option"))
        .With(kPrctlRules)
        .With(Does::kSetsPathState),
    Local(158, "arch_prctl").With(kArchPrctlRules),
    Both(160, "setrlimit", {kInt, In(16)}, Special::kLimits)
        .With(Does::kLimits),
    Local(186, "gettid"),
    Local(202, "futex")
        .With(kFutexRules)
        .With(Timeout{Timeout::kTimespec, 3, true}),
    Home(203, "sched_setaffinity",
         {kInt, kLength,
          ArrayIn(1, 1, kMaxCpuMask, LengthType::kUint, Overlong::kTruncate)},
         "recorded at home; no effect on a remote node"),
    Home(204, "sched_getaffinity",
         {kInt, kLength, BytesOut(1, kMaxCpuMask, LengthType::kUint)},
         "home's CPUs"),
    Told(218, "set_tid_address", Special::kNone),
    Lifecycle(231, "exit_group", "the stand-in exits with it"),
    Home(247, "waitid", {kInt, kInt, MaybeOut(128), kFlags, MaybeOut(144)}),
    Home(251, "ioprio_set", {kInt, kInt, kInt}),
    Home(252, "ioprio_get", {kInt, kInt}),
    Local(273, "set_robust_list"),
    Home(274, "get_robust_list", {kInt, Out(8), Out(8)})
        .With(Special::kOwnMemory)
        .With(kIfPidZero)
        .With(kOwnPid),
    Both(302, "prlimit64", {kInt, kInt, In(16), Out(16)}, Special::kLimits)
        .With(kPrlimitRules)
        .With(Does::kLimits),
    Local(
        309, "getcpu",
        "the CPU of the node where it runs, consistent with the vdso and rseq"),
    Both(314, "sched_setattr",
         {kInt,
          Kind(ArgKind::kSized, Direction::kInOut, OutRule::kChangedQuietly),
          kFlags},
         Special::kPriority, "comes home for a real-time policy"),
    Home(315, "sched_getattr",
         {kInt,
          ArrayOut(2, 1, kMaxSized, LengthType::kUint, OutRule::kSuccess,
                   Overlong::kRefuse),
          kLength, kFlags}),
    Lifecycle(322, "execveat", kNewProgram),
    Local(324, "membarrier"),
    Row(CallClass::kAdapted, 334, "rseq", {},
        "uses 32 bytes if the kernel rejects the length; the original length "
        "is kept for the next node")
        .With(kRseqRules),
    Local(335, "uretprobe",
          "SIGILL unless called from the kernel's trampoline"),
    Local(336, "uprobe", "SIGILL unless called from the kernel's trampoline"),
    Lifecycle(435, "clone3", kNewTaskNote),
    Local(449, "futex_waitv"),
    Local(454, "futex_wake"),
    Local(455, "futex_wait"),
    Local(456, "futex_requeue"),
    Local(471, "rseq_slice_yield", "ENOSYS where the kernel grants no slices"),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_PROCESS_H_
