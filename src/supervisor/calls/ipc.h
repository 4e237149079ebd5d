// Call table rows for System V IPC, POSIX message queues and keyrings, which
// all run at home, and for AIO. A remote process has no AIO context, since
// io_setup brings it home. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_IPC_H_
#define SSI_SUPERVISOR_CALLS_IPC_H_

#include "supervisor/calls/keyctls.h"
#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

// Array of struct sembuf. The kernel fails a longer one with E2BIG (SEMOPM is
// 500).
inline constexpr Arg kSemOperations =
    ArrayIn(2, 6, 6 * 10'000, LengthType::kUint);
inline constexpr Arg kIpcBuffer = Kind(ArgKind::kIpcCommand);
// A message must fit in one forwarded call. The kernel's own limits (msgmax,
// msgsize_max) are 8 KiB unless root has raised them.
inline constexpr std::uint32_t kMaxMessage = (1 << 20) - (16 << 10);
inline constexpr Arg kMessageIn{
    .kind = ArgKind::kMessage, .ref = 2, .limit = kMaxMessage};
inline constexpr Arg kMessageOut{.kind = ArgKind::kMessage,
                                 .direction = Direction::kOut,
                                 .rule = OutRule::kMessage,
                                 .ref = 2,
                                 .limit = kMaxMessage};

inline constexpr Note kNoContext =
    "a remote process has no AIO context: EINVAL";

inline constexpr CallRow kIpcCalls[] = {
    Home(29, "shmget", {kInt, kInt, kFlags}),
    Home(31, "shmctl", {kInt, kInt, kIpcBuffer}),
    Home(64, "semget", {kInt, kInt, kFlags}),
    Home(65, "semop", {kInt, kSemOperations, kLength}).With(kEintrAtFreeze),
    Home(66, "semctl", {kInt, kInt, kInt, kIpcBuffer},
         "GETALL and SETALL: sets of up to 32,000, which is SEMMSL"),
    Home(67, "shmdt", {kInt}, "comes home if the segment is attached"),
    Home(68, "msgget", {kInt, kFlags}),
    Home(69, "msgsnd", {kInt, kMessageIn, kLength, kFlags}),
    Home(70, "msgrcv", {kInt, kMessageOut, kLength, kInt, kFlags}),
    Home(71, "msgctl", {kInt, kInt, kIpcBuffer}),
    Local(207, "io_destroy", kNoContext),
    Local(208, "io_getevents", kNoContext)
        .With(kEintrAtFreeze)
        .With(Timespec(4)),
    Local(209, "io_submit", kNoContext),
    Local(210, "io_cancel", kNoContext),
    Home(220, "semtimedop", {kInt, kSemOperations, kLength, In(16)})
        .With(kEintrAtFreeze)
        .With(Timespec(3)),
    Home(240, "mq_open", {kPath, kFlags, kFlags, In(64)})
        .With(kCreatesFd)
        .With(Does::kAtHome),
    Home(241, "mq_unlink", {kPath}).With(Does::kAtHome),
    Home(242, "mq_timedsend",
         {kFd, ArrayIn(2, 1, kMaxMessage, LengthType::kSize), kLength, kInt,
          In(16)},
         "the timeout uses the home node's CLOCK_REALTIME")
        .With(Does::kAtHome),
    Home(243, "mq_timedreceive",
         {kFd, BytesOut(2, kMaxMessage), kLength, Out(4), In(16)},
         "the timeout uses the home node's CLOCK_REALTIME")
        .With(Does::kAtHome),
    Home(244, "mq_notify", {kFd, Kind(ArgKind::kSigevent)}).With(Does::kAtHome),
    Home(245, "mq_getsetattr", {kFd, In(64), Out(64)}).With(Does::kAtHome),
    Home(248, "add_key", {kKeyType, kKeyText, KeyPayload(3), kLength, kInt32}),
    Home(249, "request_key", {kKeyType, kKeyText, kKeyText, kInt32}),
    Home(250, "keyctl",
         {kInt32, Kind(ArgKind::kKeyctl), Kind(ArgKind::kKeyctl),
          Kind(ArgKind::kKeyctl), Kind(ArgKind::kKeyctl)}),
    Local(333, "io_pgetevents", kNoContext)
        .With(kEintrAtFreeze)
        .With(kTemporaryMask)
        .With(Timespec(4)),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_IPC_H_
