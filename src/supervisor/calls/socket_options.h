// Socket options whose values are not flat bytes. All others are forwarded as
// they are, with the caller's length. Used by option_args.cc.
#ifndef SSI_SUPERVISOR_CALLS_SOCKET_OPTIONS_H_
#define SSI_SUPERVISOR_CALLS_SOCKET_OPTIONS_H_

#include <cstdint>
#include <string_view>

#include "supervisor/arg.h"

namespace ssi::supervisor::rows {

struct SocketOption {
  std::string_view name;
  std::uint32_t level;
  std::uint32_t option;
  bool sets;  // setsockopt, else getsockopt
  Arg arg;
};

// struct sock_fprog: an instruction count and a pointer. The kernel accepts up
// to BPF_MAXINSNS instructions.
inline constexpr VariablePart kInstructions{
    .count_size = 2, .pointer_at = 8, .unit = 8, .limit = 8 * 4096};
inline constexpr std::uint32_t kProgramSize = 16;
inline constexpr Arg kProgram = Pointing(kProgramSize, kInstructions);
// For options that point to memory that the kernel keeps, maps or fills in an
// option-specific way.
inline constexpr Arg kInnerPointers{.kind = ArgKind::kPointers};

inline constexpr SocketOption kSocketOptions[] = {
    {"SO_ATTACH_FILTER", 1, 26, true, kProgram},
    {"SO_ATTACH_REUSEPORT_CBPF", 1, 51, true, kProgram},
    {"PACKET_FANOUT_DATA", 263, 22, true, kProgram},
    // Its length counts instructions.
    {"SO_GET_FILTER", 1, 26, false, Value(4, 8 * 4096, 8)},
    {"IPT_SO_SET_REPLACE", 0, 64, true, kInnerPointers},
    {"IP6T_SO_SET_REPLACE", 41, 64, true, kInnerPointers},
    {"ARPT_SO_SET_REPLACE", 0, 96, true, kInnerPointers},
    {"EBT_SO_SET_ENTRIES", 0, 128, true, kInnerPointers},
    {"EBT_SO_SET_COUNTERS", 0, 129, true, kInnerPointers},
    {"EBT_SO_GET_ENTRIES", 0, 129, false, kInnerPointers},
    {"EBT_SO_GET_INIT_ENTRIES", 0, 131, false, kInnerPointers},
    {"TCP_ZEROCOPY_RECEIVE", 6, 35, false, kInnerPointers},
    {"SCTP_SOCKOPT_CONNECTX3", 132, 111, false, kInnerPointers},
    {"RDS_GET_MR", 276, 2, true, kInnerPointers},
    {"RDS_GET_MR_FOR_DEST", 276, 7, true, kInnerPointers},
    {"XDP_UMEM_REG", 283, 4, true, kInnerPointers},
    {"MPTCP_FULL_INFO", 284, 4, false, kInnerPointers},
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_SOCKET_OPTIONS_H_
