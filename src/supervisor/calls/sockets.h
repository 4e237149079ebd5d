// Call table rows for sockets. All sockets are at home and use its names,
// addresses, ports and routes. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_SOCKETS_H_
#define SSI_SUPERVISOR_CALLS_SOCKETS_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr Note kLongMessages =
    "EMSGSIZE for a datagram above 900 KiB; larger writes to a stream are "
    "split";
inline constexpr Note kManyMessages =
    "split into several calls if the messages total more than 1 MiB";
inline constexpr Note kOptionsWithPointers =
    "options that contain pointers come home: IPT_SO_SET_REPLACE and similar, "
    "TCP_ZEROCOPY_RECEIVE, MPTCP_FULL_INFO, SCTP_SOCKOPT_CONNECTX3, "
    "RDS_GET_MR, XDP_UMEM_REG";

// MSG_ZEROCOPY.
constexpr ArgRule FromOwnMemory(std::uint8_t flags) {
  constexpr std::uint32_t kZeroCopy = 0x4000000;
  return IfComesHome(
      flags, kZeroCopy, ComesHome::kPermanent,
      "MSG_ZEROCOPY: the kernel sends asynchronously from the program's memory",
      kZeroCopy);
}
inline constexpr ArgRule kSendtoRules[] = {FromOwnMemory(3)};
inline constexpr ArgRule kSendmsgRules[] = {FromOwnMemory(2)};
inline constexpr ArgRule kSendmmsgRules[] = {FromOwnMemory(3)};

// A value-result length: the buffer's size on input, the data's size on output.
inline constexpr Arg kValueLength = MaybeOut(4);
inline constexpr Arg kName = Value(2, kMaxAddress);

inline constexpr CallRow kSocketCalls[] = {
    Home(41, "socket", {kInt, kInt, kInt}).With(kCreatesFd),
    Home(42, "connect", {kFd, Address(2), kLength})
        .With(kEintrAtFreeze)
        .With(Does::kAtHome),
    Home(43, "accept", {kFd, kName, kValueLength})
        .With(kCreatesFd)
        .With(kEintrAtFreeze)
        .With(Does::kAtHome),
    Home(44, "sendto", {kFd, DataIn(2), kLength, kFlags, Address(5), kLength},
         kLongMessages)
        .With(kSendtoRules)
        .With(kEintrAtFreeze)
        .With(Does::kAtHome),
    Home(45, "recvfrom",
         {kFd,
          {.kind = ArgKind::kReceived,
           .direction = Direction::kOut,
           .overlong = Overlong::kPieces,
           .ref = 2,
           .size = 1},
          kLength,
          kFlags,
          Value(5, kMaxAddress),
          kValueLength})
        .With(kEintrAtFreeze)
        .With(Does::kAtHome),
    Home(46, "sendmsg", {kFd, Messages(Direction::kIn), kFlags}, kLongMessages)
        .With(kSendmsgRules)
        .With(kEintrAtFreeze)
        .With(Does::kPasses),
    Home(47, "recvmsg", {kFd, Messages(Direction::kOut), kFlags})
        .With(kEintrAtFreeze)
        .With(Does::kReceives),
    Home(48, "shutdown", {kFd, kInt}).With(Does::kAtHome),
    Home(49, "bind", {kFd, Address(2), kLength}).With(Does::kAtHome),
    Home(50, "listen", {kFd, kInt}).With(Does::kAtHome),
    Home(51, "getsockname", {kFd, kName, kValueLength}).With(Does::kAtHome),
    Home(52, "getpeername", {kFd, kName, kValueLength}).With(Does::kAtHome),
    // The kernel writes the fds before it checks the address family.
    Home(53, "socketpair", {kInt, kInt, kInt, InOut(8, OutRule::kChanged)})
        .With(kCreatesFdPair),
    Home(54, "setsockopt",
         {kFd, kInt, kInt, Kind(ArgKind::kSockOption), kLength},
         kOptionsWithPointers)
        .With(Does::kAtHome),
    Home(55, "getsockopt",
         {kFd, kInt, kInt, Kind(ArgKind::kSockOption, Direction::kInOut),
          kValueLength},
         kOptionsWithPointers)
        .With(Does::kAtHome),
    Home(288, "accept4", {kFd, kName, kValueLength, kFlags})
        .With(kCreatesFd)
        .With(kEintrAtFreeze)
        .With(Does::kAtHome),
    Home(299, "recvmmsg",
         {kFd, Messages(Direction::kOut, 2), kLength, kFlags,
          InOut(16, OutRule::kPositive)},
         kManyMessages)
        .With(kEintrAtFreeze)
        .With(Does::kReceives),
    Home(307, "sendmmsg", {kFd, Messages(Direction::kIn, 2), kLength, kFlags},
         kManyMessages)
        .With(kSendmmsgRules)
        .With(kEintrAtFreeze)
        .With(Does::kPasses),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_SOCKETS_H_
