// Wire format of write-behind: a write that a remote process sends home without
// waiting for the result. Sent by fs/fast_path/write_ring.h and
// fs/away/file_calls.cc, and applied by fs/home/write_behind.cc.
#ifndef SSI_PROCESS_DESCRIPTORS_ASYNC_WRITE_H_
#define SSI_PROCESS_DESCRIPTORS_ASYNC_WRITE_H_

#include <cstdint>

namespace ssi {

// Header of the payload of a kWrite frame, in its in-memory layout. The data
// follows.
struct AsyncWrite {
  static constexpr std::uint64_t kAtPosition = ~std::uint64_t{0};
  static constexpr std::uint64_t kMaxWriteSize =
      64000;  // max bytes, sent in one part

  std::int32_t number = -1;  // the descriptor
  std::uint32_t zero = 0;
  std::uint64_t offset = kAtPosition;  // or the offset of a pwrite
};
static_assert(sizeof(AsyncWrite) == 16);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_ASYNC_WRITE_H_
