// Call table rows for extended attributes (xattr(7)), which include ACLs.
// Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_ATTRIBUTES_H_
#define SSI_SUPERVISOR_CALLS_ATTRIBUTES_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr Arg kXattrName = String(256);  // XATTR_NAME_MAX and its NUL
// XATTR_SIZE_MAX and XATTR_LIST_MAX. A larger output buffer is truncated to a
// length that the kernel still treats as the maximum.
inline constexpr std::uint32_t kMaxXattrSize = 64 << 10;
inline constexpr Arg kXattrIn = ArrayIn(3, 1, kMaxXattrSize, LengthType::kSize);
constexpr Arg XattrOut(std::uint8_t ref) {
  return BytesOut(ref, kMaxXattrSize + 16);
}

// struct xattr_args: u64 value, u32 size, u32 flags.
inline constexpr std::uint32_t kXattrArgsSize = 16;
inline constexpr VariablePart kValueIn{.count_at = 8, .limit = kMaxXattrSize};
inline constexpr VariablePart kValueOut{.count_at = 8,
                                        .direction = Direction::kOut,
                                        .rule = OutRule::kResult,
                                        .limit = kMaxXattrSize + 16};

inline constexpr CallRow kAttributeCalls[] = {
    Home(188, "setxattr", {kPath, kXattrName, kXattrIn, kLength, kFlags})
        .With(Does::kAtHome),
    Home(189, "lsetxattr", {kPath, kXattrName, kXattrIn, kLength, kFlags})
        .With(Does::kAtHome),
    Home(190, "fsetxattr", {kFd, kXattrName, kXattrIn, kLength, kFlags})
        .With(Does::kAtHome),
    Home(191, "getxattr", {kPath, kXattrName, XattrOut(3), kLength})
        .With(Does::kLooks),
    Home(192, "lgetxattr", {kPath, kXattrName, XattrOut(3), kLength})
        .With(Does::kLooks),
    Home(193, "fgetxattr", {kFd, kXattrName, XattrOut(3), kLength})
        .With(Does::kLooks),
    Home(194, "listxattr", {kPath, XattrOut(2), kLength}).With(Does::kAtHome),
    Home(195, "llistxattr", {kPath, XattrOut(2), kLength}).With(Does::kAtHome),
    Home(196, "flistxattr", {kFd, XattrOut(2), kLength}).With(Does::kAtHome),
    Home(197, "removexattr", {kPath, kXattrName}).With(Does::kAtHome),
    Home(198, "lremovexattr", {kPath, kXattrName}).With(Does::kAtHome),
    Home(199, "fremovexattr", {kFd, kXattrName}).With(Does::kAtHome),
    Home(463, "setxattrat",
         {kDirFd, kPath, kFlags, kXattrName,
          Pointing(kXattrArgsSize, kValueIn, Direction::kIn, 5), kLength})
        .With(Does::kAtHome),
    Home(464, "getxattrat",
         {kDirFd, kPath, kFlags, kXattrName,
          Pointing(kXattrArgsSize, kValueOut, Direction::kIn, 5), kLength})
        .With(Does::kAtHome),
    Home(465, "listxattrat", {kDirFd, kPath, kFlags, XattrOut(4), kLength})
        .With(Does::kAtHome),
    Home(466, "removexattrat", {kDirFd, kPath, kFlags, kXattrName})
        .With(Does::kAtHome),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_ATTRIBUTES_H_
