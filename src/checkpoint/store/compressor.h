// Streaming zstd compression into an open file. Used by packing.cc and
// SnapshotPages to write a checkpoint's images.
#ifndef SSI_CHECKPOINT_STORE_COMPRESSOR_H_
#define SSI_CHECKPOINT_STORE_COMPRESSOR_H_

#include <zstd.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// Owner:   the writer of the file; the fd is borrowed.
// Threads: one.
class Compressor {
 public:
  // `size` is the total input size, which is stored in the frame header.
  Compressor(int to, std::uint64_t size);
  Status Add(std::span<const std::byte> data) {
    return Take(data, ZSTD_e_continue);
  }
  Status Finish() { return Take({}, ZSTD_e_end); }

 private:
  Status Take(std::span<const std::byte> data, ZSTD_EndDirective how);

  int to_;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_;
  std::vector<char> out_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_COMPRESSOR_H_
