// Call table rows for credentials, capabilities and the umask. Merged into the
// table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_IDENTITY_H_
#define SSI_SUPERVISOR_CALLS_IDENTITY_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr Special kCreds = Special::kCredentials;
// NGROUPS_MAX groups of 4 bytes.
inline constexpr std::uint32_t kMaxGroups = 65536 * 4;

inline constexpr CallRow kIdentityCalls[] = {
    Both(95, "umask", {kFlags}, Special::kUmask)
        .With(kOnFastPath)
        .With(Does::kSetsPathState),
    Known(102, "getuid", {}).With(kResultCached),
    Known(104, "getgid", {}).With(kResultCached),
    Both(105, "setuid", {kInt}, kCreds).With(Does::kSetsPathState),
    Both(106, "setgid", {kInt}, kCreds).With(Does::kSetsPathState),
    Known(107, "geteuid", {}).With(kResultCached),
    Known(108, "getegid", {}).With(kResultCached),
    Both(113, "setreuid", {kInt, kInt}, kCreds).With(Does::kSetsPathState),
    Both(114, "setregid", {kInt, kInt}, kCreds).With(Does::kSetsPathState),
    Home(115, "getgroups",
         {kLength, ArrayOut(0, 4, kMaxGroups, LengthType::kInt)}),
    Both(116, "setgroups",
         {kLength, ArrayIn(0, 4, kMaxGroups, LengthType::kInt)}, kCreds)
        .With(Does::kSetsPathState),
    Both(117, "setresuid", {kInt, kInt, kInt}, kCreds)
        .With(Does::kSetsPathState),
    Known(118, "getresuid", {Out(4), Out(4), Out(4)}),
    Both(119, "setresgid", {kInt, kInt, kInt}, kCreds)
        .With(Does::kSetsPathState),
    Known(120, "getresgid", {Out(4), Out(4), Out(4)}),
    Both(122, "setfsuid", {kInt}, kCreds).With(Does::kSetsPathState),
    Both(123, "setfsgid", {kInt}, kCreds).With(Does::kSetsPathState),
    // If the caller's version is unknown, the kernel writes its own into the
    // header and leaves the data untouched.
    Home(125, "capget", {MaybeOut(8), MaybeOut(24)}),
    Both(126, "capset", {MaybeOut(8), Kind(ArgKind::kCapData)}, kCreds)
        .With(Does::kSetsPathState),
    Home(459, "lsm_get_self_attr",
         {kInt,
          Kind(ArgKind::kCounted, Direction::kInOut, OutRule::kChanged, 2,
               64 << 10),
          MaybeOut(4), kFlags}),
    Home(460, "lsm_set_self_attr",
         {kInt, ArrayIn(2, 1, kMaxSized, LengthType::kUint), kLength, kFlags}),
    Home(461, "lsm_list_modules",
         {Kind(ArgKind::kCounted, Direction::kInOut, OutRule::kChanged, 1,
               64 << 10),
          MaybeOut(4), kFlags}),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_IDENTITY_H_
