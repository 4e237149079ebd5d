// Marker values that replace the caller's pointers in a forwarded call
// (call_payload.h). MarshalIn writes them and LayOut interprets them.
#ifndef SSI_SUPERVISOR_SENT_POINTERS_H_
#define SSI_SUPERVISOR_SENT_POINTERS_H_

#include <cstdint>

namespace ssi::supervisor {

// Substitutes for a bad pointer, so that home's kernel decides which error
// comes first (EBADF before EFAULT). There are two because the kernel checks in
// two stages: access_ok rejects addresses outside user space up front, while
// unmapped memory faults only during the copy.
//
// kPoison is in the kernel's half, since a non-canonical address with the sign
// bit clear causes a #GP that the kernel may warn about. kUnmapped is below
// mmap_min_addr, where a stand-in never has a mapping.
inline constexpr std::uint64_t kPoison = 0xdead'0000'0000'0000;
inline constexpr std::uint64_t kUnmapped = 0x1000;
constexpr bool IsBadPointer(std::uint64_t value) {
  return value == kPoison || value == kUnmapped;
}
// The iovecs are valid but their data is unmapped. Home builds one iovec at
// kUnmapped, whose length is passed in the count argument.
inline constexpr std::uint64_t kBadVector = 2;
inline constexpr std::uint64_t kInBuffer = 1;

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_SENT_POINTERS_H_
