// In a sandbox without namespaces the kernel has other numbers for a guest's
// threads than the program knows, and other monotonic clocks. These rules come
// before those of the rows: no call in which that would show is native. Those
// that name a thread by its number are notified anyway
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
    "a node without namespaces knows the owner of a priority-inheriting lock "
    "by another number";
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
    // FUTEX_WAIT_BITSET until a time of CLOCK_MONOTONIC.
    If(1, 9, CallClass::kAdapted, Special::kNone,
       kFutexOperation | kFutexRealtime)};

// A stop makes these begin again, and read their limit anew.
inline constexpr Note kOtherClock =
    "a node without namespaces would wait by its own clock";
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
