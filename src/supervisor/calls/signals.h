// Call table rows for signals. The remote kernel is authoritative for masks and
// dispositions, which are reported to home; pending signals and their senders
// are at home. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_SIGNALS_H_
#define SSI_SUPERVISOR_CALLS_SIGNALS_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr std::uint32_t kSiginfoSize = 128;
inline constexpr ArgRule kSigprocmaskRules[] = {
    IfNull(1, CallClass::kLocal, "query only")};
inline constexpr ArgRule kSigactionRules[] = {
    IfNull(1, CallClass::kLocal, "query only")};

inline constexpr CallRow kSignalCalls[] = {
    Told(13, "rt_sigaction", Special::kSignalAction).With(kSigactionRules),
    Told(14, "rt_sigprocmask", Special::kSignalMask,
         "unblocking waits for the home node")
        .With(kSigprocmaskRules),
    Told(15, "rt_sigreturn", Special::kSignalReturn),
    Home(34, "pause", {}),
    Home(62, "kill", {kInt, kInt}),
    Home(127, "rt_sigpending",
         {ArrayOut(1, 1, kSigsetSize, LengthType::kSize, OutRule::kSuccess,
                   Overlong::kRefuse),
          kLength}),
    Home(128, "rt_sigtimedwait",
         {Sigset(3), Out(kSiginfoSize, OutRule::kPositive), In(16), kLength})
        .With(kEintrAtFreeze)
        .With(Timespec(2)),
    Home(129, "rt_sigqueueinfo", {kInt, kInt, In(kSiginfoSize)}),
    Home(130, "rt_sigsuspend", {Sigset(1), kLength}).With(kTemporaryMask),
    Local(131, "sigaltstack"),
    Home(200, "tkill", {kInt, kInt}),
    Told(219, "restart_syscall", Special::kRestart,
         "the interrupted call resumes with the remaining time"),
    Home(234, "tgkill", {kInt, kInt, kInt}),
    Home(297, "rt_tgsigqueueinfo", {kInt, kInt, kInt, In(kSiginfoSize)}),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_SIGNALS_H_
