// Extra rules for a sandbox without namespaces, where the kernel's tids and
// monotonic clocks differ from those that the program knows. They precede the
// rows' rules (PlainRules in call_table.cc) and intercept every call that would
// reveal the difference. Calls that take a tid are notified anyway
// (remote/calls/away_plain.cc).
#ifndef SSI_SUPERVISOR_CALLS_PLAIN_H_
#define SSI_SUPERVISOR_CALLS_PLAIN_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

struct Plain {
  int nr;
  std::span<const ArgRule> rules;
};

inline constexpr ArgRule kAlwaysKnown[] = {
    If(0, 0, CallClass::kHomeKnown, Special::kNone, 0)};
inline constexpr ArgRule kAlwaysAdapted[] = {
    If(0, 0, CallClass::kAdapted, Special::kNone, 0)};
inline constexpr ArgRule kPlainTimeRules[] = {
    If(0, 1, CallClass::kHomeKnown), If(0, 4, CallClass::kHomeKnown),
    If(0, 6, CallClass::kHomeKnown), If(0, 7, CallClass::kHomeKnown)};

inline constexpr Note kInherits =
    "the owner of a priority-inheriting lock has a different tid on a node "
    "without namespaces";
inline constexpr std::uint32_t kFutexOperation = 0x7f;
inline constexpr std::uint32_t kFutexRealtime = 0x100;
inline constexpr ArgRule kPlainFutexRules[] = {
    IfComesHome(1, 6, ComesHome::kForNow, kInherits, kFutexOperation),
    IfComesHome(1, 7, ComesHome::kForNow, kInherits, kFutexOperation),
    IfComesHome(1, 8, ComesHome::kForNow, kInherits, kFutexOperation),
    IfComesHome(1, 11, ComesHome::kForNow, kInherits, kFutexOperation),
    IfComesHome(1, 12, ComesHome::kForNow, kInherits, kFutexOperation),
    IfComesHome(1, 13, ComesHome::kForNow, kInherits, kFutexOperation),
    IfNull(3, CallClass::kLocal),
    // FUTEX_WAIT_BITSET with an absolute CLOCK_MONOTONIC timeout.
    If(1, 9, CallClass::kAdapted, Special::kNone,
       kFutexOperation | kFutexRealtime)};

// A stop makes these calls restart and read their timeout again.
inline constexpr Note kOtherClock =
    "a node without namespaces would time the wait with its own clock";
inline constexpr ArgRule kPlainWaitvRules[] = {
    IfNull(3, CallClass::kLocal),
    IfComesHome(4, 1, ComesHome::kForNow, kOtherClock)};
inline constexpr ArgRule kPlainWaitRules[] = {
    IfNull(4, CallClass::kLocal),
    IfComesHome(5, 1, ComesHome::kForNow, kOtherClock)};

inline constexpr Plain kPlainCalls[] = {
    {39, kAlwaysKnown},       // getpid
    {186, kAlwaysKnown},      // gettid
    {202, kPlainFutexRules},  // futex
    {218, kAlwaysAdapted},    // set_tid_address
    {228, kPlainTimeRules},   // clock_gettime
    {449, kPlainWaitvRules},  // futex_waitv
    {455, kPlainWaitRules},   // futex_wait
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_PLAIN_H_
