// A write that a process away does not wait for.
#ifndef SSI_PROCESS_DESCRIPTORS_ASYNC_WRITE_H_
#define SSI_PROCESS_DESCRIPTORS_ASYNC_WRITE_H_

#include <cstdint>

namespace ssi {

// How the payload of a kWrite frame begins, as it is in memory; then come the
// bytes.
struct AsyncWrite {
  static constexpr std::uint64_t kAtPosition = ~std::uint64_t{0};
  static constexpr std::uint64_t kMost = 64000;  // bytes: they go in one part

  std::int32_t number = -1;  // the descriptor
  std::uint32_t zero = 0;
  std::uint64_t offset = kAtPosition;  // where the file stands, or pwrite's
};
static_assert(sizeof(AsyncWrite) == 16);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_ASYNC_WRITE_H_
