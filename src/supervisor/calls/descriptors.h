// Call table rows for calls on file descriptors: I/O, offsets, dup, locks,
// terminals, pipes and polling. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_DESCRIPTORS_H_
#define SSI_SUPERVISOR_CALLS_DESCRIPTORS_H_

#include "supervisor/calls/files.h"
#include "supervisor/calls/ioctls.h"
#include "supervisor/calls/rows.h"
#include "supervisor/pieces.h"

namespace ssi::supervisor::rows {

// Maximum window space for a directory read or a poll array.
inline constexpr std::uint32_t kMaxBulk = 768 << 10;
inline constexpr Note kInPieces = "split above 1 MiB; each piece is atomic";
inline constexpr Note kOneVector =
    "forwarded as one buffer: a driver that treats each iovec as a separate "
    "call sees only one";
inline constexpr Note kMovesSome =
    "returns a partial count if the process migrates during the call";
inline constexpr Note kManyFds = "EFAULT with more than 98304 descriptors";

// struct epoll_event, which is packed on x86-64.
inline constexpr Arg kEpollEvents = ArrayOut(2, 12, kMaxBulk, LengthType::kInt);

inline constexpr CallRow kDescriptorCalls[] = {
    Fast(0, "read", {kFd, DataOut(2), kLength}, kInPieces)
        .With(kConsumes)
        .With(kEintrAtFreeze)
        .With(Does::kReads),
    Fast(1, "write", {kFd, DataIn(2), kLength}, kInPieces)
        .With(kEintrAtFreeze)
        .With(Does::kWrites),
    Fast(3, "close", {kFd}).With(Does::kCloses),
    Home(5, "fstat", {kFd, Out(kStatSize)}).With(Does::kLooks),
    Home(7, "poll",
         {ArrayInOut(1, 8, kMaxBulk, LengthType::kUint, OutRule::kRevents),
          kLength, kInt},
         kManyFds)
        .With(Timeout{Timeout::kMillis, 2, true}),
    Fast(8, "lseek", {kFd, kInt, kFlags}).With(Does::kSeeks),
    Else(ForNow(16, "ioctl", {kFd, kInt, Kind(ArgKind::kIoctl)},
                "unknown request"))
        .With(kIoctlRules)
        .With(Does::kControls),
    Fast(17, "pread64", {kFd, DataOut(2), kLength, kInt}, kInPieces)
        .With(kPositioned)
        .With(Does::kReads),
    Fast(18, "pwrite64", {kFd, DataIn(2), kLength, kInt}, kInPieces)
        .With(kPositioned)
        .With(Does::kWrites),
    Fast(19, "readv", {kFd, VectorOut(2), kLength}, kOneVector)
        .With(kConsumes)
        .With(kEintrAtFreeze)
        .With(Does::kReads),
    Fast(20, "writev", {kFd, VectorIn(2), kLength}, kOneVector)
        .With(kEintrAtFreeze)
        .With(Does::kWrites),
    Home(22, "pipe", {Out(8)}).With(kCreatesFdPair),
    Home(23, "select", {kLength, FdSet(0), FdSet(0), FdSet(0), TimeLimit()})
        .With(Timeout{Timeout::kTimeval, 4}),
    Home(32, "dup", {kFd}).With(kCreatesFd).With(Does::kCopies),
    Home(33, "dup2", {kFd, kFd}).With(kCreatesFd).With(Does::kCopies),
    // The offset is written back whatever the result.
    Home(40, "sendfile", {kFd, kFd, InOut(8, OutRule::kAlways), kInt},
         kMovesSome)
        .With(kEintrAtFreeze)
        .With(Does::kMoves),
    Fast(72, "fcntl", {kFd, kInt, Kind(ArgKind::kFcntl)}).With(Does::kControls),
    Home(73, "flock", {kFd, kFlags}).With(Does::kAtHome),
    Home(74, "fsync", {kFd}).With(Does::kSyncs),
    Home(75, "fdatasync", {kFd}).With(Does::kSyncs),
    Fast(77, "ftruncate", {kFd, kInt}).With(Does::kResizes),
    Home(78, "getdents",
         {kFd, BytesOut(2, kMaxBulk, LengthType::kInt), kLength})
        .With(Does::kAtHome),
    Home(81, "fchdir", {kFd}).With(Does::kSetsPathState),
    Fast(91, "fchmod", {kFd, kFlags}).With(Does::kChanges),
    Fast(93, "fchown", {kFd, kInt, kInt}).With(Does::kChanges),
    Home(138, "fstatfs", {kFd, Out(kStatfsSize)}).With(Does::kAtHome),
    Home(187, "readahead", {kFd, kInt, kInt}).With(Does::kAdvises),
    Home(213, "epoll_create", {kInt}).With(kCreatesFd),
    Fast(217, "getdents64",
         {kFd, BytesOut(2, kMaxBulk, LengthType::kInt), kLength})
        .With(Does::kLists),
    Fast(221, "fadvise64", {kFd, kInt, kInt, kFlags}).With(Does::kAdvises),
    Home(232, "epoll_wait", {kFd, kEpollEvents, kLength, kInt})
        .With(kEintrAtFreeze)
        .With(Does::kAtHome)
        .With(Millis(3)),
    Home(233, "epoll_ctl", {kFd, kInt, kFd, In(12)}).With(Does::kAtHome),
    Home(270, "pselect6",
         {kLength, FdSet(0), FdSet(0), FdSet(0), TimeLimit(),
          Kind(ArgKind::kSigsetPair)})
        .With(kTemporaryMask)
        .With(Timespec(4)),
    Home(271, "ppoll",
         {ArrayInOut(1, 8, kMaxBulk, LengthType::kUint, OutRule::kRevents),
          kLength, TimeLimit(), Sigset(4), kLength},
         kManyFds)
        .With(kTemporaryMask)
        .With(Timespec(2)),
    Home(275, "splice", {kFd, InOut(8), kFd, InOut(8), kInt, kFlags},
         kMovesSome)
        .With(kEintrAtFreeze)
        .With(Does::kMoves),
    Home(276, "tee", {kFd, kFd, kInt, kFlags}, kMovesSome).With(Does::kAtHome),
    Home(277, "sync_file_range", {kFd, kInt, kInt, kFlags})
        .With(Does::kAdvises),
    Home(278, "vmsplice", {kFd, VectorEither(2, kMaxCallData), kLength, kFlags},
         "the pipe gets a copy of the data, not the program's pages; at most 1 "
         "MiB per call")
        .With(Does::kAtHome),
    Home(281, "epoll_pwait",
         {kFd, kEpollEvents, kLength, kInt, Sigset(5), kLength})
        .With(kEintrAtFreeze)
        .With(kTemporaryMask)
        .With(Does::kAtHome)
        .With(Millis(3)),
    Home(282, "signalfd", {kFd, Sigset(2), kLength})
        .With(kCreatesFd)
        .With(Does::kAtHome),
    Home(283, "timerfd_create", {kInt, kFlags}).With(kCreatesFd),
    Home(284, "eventfd", {kInt}).With(kCreatesFd),
    Home(285, "fallocate", {kFd, kFlags, kInt, kInt}).With(Does::kAtHome),
    Home(286, "timerfd_settime", {kFd, kFlags, In(32), Out(32)})
        .With(Does::kAtHome),
    Home(287, "timerfd_gettime", {kFd, Out(32)}).With(Does::kAtHome),
    Home(289, "signalfd4", {kFd, Sigset(2), kLength, kFlags})
        .With(kCreatesFd)
        .With(Does::kAtHome),
    Home(290, "eventfd2", {kInt, kFlags}).With(kCreatesFd),
    Home(291, "epoll_create1", {kFlags}).With(kCreatesFd),
    Fast(292, "dup3", {kFd, kFd, kFlags}).With(kCreatesFd).With(Does::kCopies),
    Home(293, "pipe2", {Out(8), kFlags}).With(kCreatesFdPair),
    Home(295, "preadv", {kFd, VectorOut(2), kLength, kInt, kInt}, kOneVector)
        .With(kPositioned)
        .With(Does::kReads),
    Home(296, "pwritev", {kFd, VectorIn(2), kLength, kInt, kInt}, kOneVector)
        .With(kPositioned)
        .With(Does::kWrites),
    Home(306, "syncfs", {kFd}).With(Does::kAtHome),
    Home(319, "memfd_create", {String(250), kFlags},
         "a shared mapping of it brings the process home")
        .With(kCreatesFd),
    Home(326, "copy_file_range",
         {kFd, InOut(8, OutRule::kPositive), kFd, InOut(8, OutRule::kPositive),
          kInt, kFlags},
         kMovesSome)
        .With(Does::kMoves),
    Home(327, "preadv2", {kFd, VectorOut(2), kLength, kInt, kInt, kFlags},
         kOneVector)
        .With(kPositioned)
        .With(kConsumes)
        .With(kPositionMinusOne)
        .With(Does::kReads),
    Home(328, "pwritev2", {kFd, VectorIn(2), kLength, kInt, kInt, kFlags},
         kOneVector)
        .With(kPositioned)
        .With(kPositionMinusOne)
        .With(Does::kWrites),
    Home(436, "close_range", {kInt, kInt, kFlags}).With(Does::kCloses),
    Home(441, "epoll_pwait2",
         {kFd, kEpollEvents, kLength, In(16), Sigset(5), kLength})
        .With(kEintrAtFreeze)
        .With(kTemporaryMask)
        .With(Does::kAtHome)
        .With(Timespec(3)),
    Home(447, "memfd_secret", {kFlags},
         "a shared mapping of it brings the process home")
        .With(kCreatesFd),
    Home(451, "cachestat", {kFd, In(16), Out(40), kFlags}).With(Does::kAtHome),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_DESCRIPTORS_H_
