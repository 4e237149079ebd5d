// The record of what a job appends to a file. It has a fixed size, so that
// consecutive writes can update one record in place. Part of the log's format.
#ifndef SSI_CHECKPOINT_UNDO_LOG_APPEND_RUN_H_
#define SSI_CHECKPOINT_UNDO_LOG_APPEND_RUN_H_

#include <array>
#include <string>

#include "checkpoint/undo/log/extents.h"

namespace ssi::undo {

// Bytes in a file, with samples that show whether they are really there.
struct SampledExtent {
  static constexpr std::uint64_t kSampleSize = 47;
  struct Sample {
    static Sample Of(const std::string& text) {
      Sample sample;
      sample.size = static_cast<std::uint8_t>(
          text.copy(sample.bytes.data(), kSampleSize));
      return sample;
    }
    [[nodiscard]] std::string text() const {
      return {bytes.data(), std::min<std::size_t>(size, kSampleSize)};
    }
    std::uint8_t size = 0;  // 0 if unknown
    std::array<char, kSampleSize> bytes{};
  };

  Extent extent;
  Sample head;
  Sample tail;
};

struct AppendRun {
  SampledExtent done;
  SampledExtent next;  // about to be written; void if another record follows
};
static_assert(sizeof(AppendRun) == 224);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_APPEND_RUN_H_
