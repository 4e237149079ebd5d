// Describes the arguments of each keyctl(2) operation. Used by ipc.h and by the
// marshalling code (ipc_args.cc, request_ipc.cc).
#ifndef SSI_SUPERVISOR_CALLS_KEYCTLS_H_
#define SSI_SUPERVISOR_CALLS_KEYCTLS_H_

#include <array>
#include <cstdint>

#include "supervisor/arg.h"

namespace ssi::supervisor::rows {

inline constexpr Arg kKeyType = String(32);
inline constexpr Arg kKeyText = String(4096);  // a description, a name
// The kernel allows a key payload of up to 1 MiB less one byte; a forwarded
// call carries a few pages less.
inline constexpr std::uint32_t kMaxKeyPayload = (1 << 20) - (16 << 10);
constexpr Arg KeyPayload(std::uint8_t ref) {
  return ArrayIn(ref, 1, kMaxKeyPayload, LengthType::kSize);
}
constexpr Arg KeyBytes(std::uint8_t ref, OutRule rule) {
  return ArrayOut(ref, 1, kMaxKeyPayload, LengthType::kSize, rule);
}
// The lengths of the two buffers are the second and third fields of struct
// keyctl_pkey_params.
constexpr Arg KeyOperand(std::uint32_t length_at, Direction direction) {
  bool out = direction == Direction::kOut;
  return {.kind = ArgKind::kCountedBy,
          .direction = direction,
          .rule = out ? OutRule::kResult : OutRule::kNone,
          .ref = 1,
          .size = length_at,
          .limit = 65535};
}

struct KeyctlRow {
  std::uint32_t operation = 0;
  std::array<Arg, 4> args{};
};

// Numbers of linux/keyctl.h.
inline constexpr KeyctlRow kKeyctls[] = {
    {0, {kInt32, kInt32}},                  // GET_KEYRING_ID
    {1, {kKeyText}},                        // JOIN_SESSION_KEYRING
    {2, {kInt32, KeyPayload(3), kLength}},  // UPDATE
    {3, {kInt32}},                          // REVOKE
    {4, {kInt32, kInt32, kInt32}},          // CHOWN
    {5, {kInt32, kInt32}},                  // SETPERM
    {6, {kInt32, KeyBytes(3, OutRule::kIfAllFits), kLength}},   // DESCRIBE
    {7, {kInt32}},                                              // CLEAR
    {8, {kInt32, kInt32}},                                      // LINK
    {9, {kInt32, kInt32}},                                      // UNLINK
    {10, {kInt32, kKeyType, kKeyText, kInt32}},                 // SEARCH
    {11, {kInt32, KeyBytes(3, OutRule::kIfAllFits), kLength}},  // READ
    {12, {kInt32, KeyPayload(3), kLength, kInt32}},             // INSTANTIATE
    {13, {kInt32, kInt32, kInt32}},                             // NEGATE
    {14, {kInt32}},          // SET_REQKEY_KEYRING
    {15, {kInt32, kInt32}},  // SET_TIMEOUT
    {16, {kInt32}},          // ASSUME_AUTHORITY
    {17, {kInt32, KeyBytes(3, OutRule::kResult), kLength}},  // GET_SECURITY
    {18, {}},                                // SESSION_TO_PARENT
    {19, {kInt32, kInt32, kInt32, kInt32}},  // REJECT
    {20,
     {kInt32, Kind(ArgKind::kKeyVector, Direction::kIn, OutRule::kNone, 3),
      kLength, kInt32}},     // INSTANTIATE_IOV
    {21, {kInt32}},          // INVALIDATE
    {22, {kInt32, kInt32}},  // GET_PERSISTENT
    {23,
     {In(12), KeyBytes(3, OutRule::kResult), kLength,
      Kind(ArgKind::kKdf)}},                    // DH_COMPUTE
    {24, {kInt32, kInt32, kKeyText, Out(56)}},  // PKEY_QUERY
    {25,
     {In(40), kKeyText, KeyOperand(4, Direction::kIn),
      KeyOperand(8, Direction::kOut)}},  // PKEY_ENCRYPT
    {26,
     {In(40), kKeyText, KeyOperand(4, Direction::kIn),
      KeyOperand(8, Direction::kOut)}},  // PKEY_DECRYPT
    {27,
     {In(40), kKeyText, KeyOperand(4, Direction::kIn),
      KeyOperand(8, Direction::kOut)}},  // PKEY_SIGN
    {28,
     {In(40), kKeyText, KeyOperand(4, Direction::kIn),
      KeyOperand(8, Direction::kIn)}},                // PKEY_VERIFY
    {29, {kInt32, kKeyType, kKeyText}},               // RESTRICT_KEYRING
    {30, {kInt32, kInt32, kInt32, kInt32}},           // MOVE
    {31, {KeyBytes(2, OutRule::kSuccess), kLength}},  // CAPABILITIES
    {32, {kInt32, kFd, kInt32}},                      // WATCH_KEY
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_KEYCTLS_H_
