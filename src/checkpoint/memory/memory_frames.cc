#include "checkpoint/memory/memory_frames.h"

#include "process/kernel.h"

namespace ssi::checkpoint {

Status CheckFrame(const MemoryFrame& frame) {
  // End of the user address space with 5-level page tables.
  constexpr std::uint64_t kEndOfMemory = std::uint64_t{1} << 56;
  const bool pieces = frame.word == MemoryFrameType::kPages ||
                      frame.word == MemoryFrameType::kZeros;
  const bool known = frame.word >= MemoryFrameType::kPages &&
                     frame.word <= MemoryFrameType::kEnd;
  if (known && frame.word == MemoryFrameType::kEnd) {
    return {};
  }
  if (!known || frame.process <= 0 || frame.size == 0 ||
      frame.address % kPageSize != 0 || frame.size % kPageSize != 0 ||
      frame.address >= kEndOfMemory ||
      frame.size > kEndOfMemory - frame.address ||
      (pieces && frame.address % kMaxMemoryFrameBytes + frame.size >
                     kMaxMemoryFrameBytes)) {
    return Fail(ErrorCode::kProtocol,
                "malformed frame in the job's memory stream");
  }
  return {};
}

}  // namespace ssi::checkpoint
