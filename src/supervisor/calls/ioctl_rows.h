// Row type and shorthands for the ioctl(2) tables in ioctls_*.h. Request
// numbers and sizes are the kernel's; test/unit/supervisor/ioctl_test.cc checks
// them against its headers.
#ifndef SSI_SUPERVISOR_CALLS_IOCTL_ROWS_H_
#define SSI_SUPERVISOR_CALLS_IOCTL_ROWS_H_

#include <string_view>

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

struct IoctlRow {
  std::uint32_t request;
  std::string_view name;
  Arg arg;  // kNoArg: the kernel ignores it
  // The bits to compare with `request`. A partial mask matches a request
  // family.
  std::uint32_t mask = 0xffffffff;
};

// Masks for families in which the size (bits 16 to 29) varies, or both the size
// and the number (low byte).
inline constexpr std::uint32_t kAnySize = 0xc000ffff;
inline constexpr std::uint32_t kAnySizeAndNumber = 0xc000ff00;

// A struct of the size encoded in the request. The kernel may read and write
// any part of it.
inline constexpr Arg kEncodedSize = MaybeOut(0);

// Maximum window space for a struct's tail or for the data that it points to.
inline constexpr std::uint32_t kMaxIoctlData = 768 << 10;
constexpr VariablePart Trailing(std::uint8_t count_at, std::uint8_t count_size,
                                std::uint32_t unit,
                                Direction direction = Direction::kOut) {
  return {.count_at = count_at,
          .count_size = count_size,
          .direction = direction,
          .unit = unit,
          .limit = kMaxIoctlData};
}
constexpr VariablePart PointedTo(std::uint8_t pointer_at, std::uint8_t count_at,
                                 std::uint8_t count_size,
                                 Direction direction = Direction::kInOut) {
  return {
      .count_at = count_at,
      .count_size = count_size,
      .pointer_at = pointer_at,
      .direction = direction,
      .rule = direction == Direction::kIn ? OutRule::kNone : OutRule::kChanged,
      .unit = 1,
      .limit = kMaxIoctlData};
}

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_IOCTL_ROWS_H_
