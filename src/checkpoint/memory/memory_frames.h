// Wire format for the memory of a whole-job migration, from MemorySender to
// MemoryReceiver: a sequence of frames, each starting with a MemoryFrame
// header. Both ends are x86-64.
#ifndef SSI_CHECKPOINT_MEMORY_MEMORY_FRAMES_H_
#define SSI_CHECKPOINT_MEMORY_MEMORY_FRAMES_H_

#include <cstdint>

#include "base/result.h"

namespace ssi::checkpoint {

enum class MemoryFrameType : std::uint32_t {
  // Sent during and after pre-copy; the last frame for a page wins:
  kPages = 1,  // their contents follow
  kZeros,      // pages of zeros
  kForget,     // the pages no longer exist
  // Sent at the end:
  kContents,  // populated pages; all others are empty
  kEnd,
};

struct MemoryFrame {
  MemoryFrameType word{};
  std::int32_t process = 0;  // pid in the job's namespace
  std::uint64_t address = 0;
  std::uint64_t size = 0;
};
static_assert(sizeof(MemoryFrame) == 24);

// A kPages or kZeros frame never crosses a multiple of this size.
constexpr std::uint64_t kMaxMemoryFrameBytes = std::uint64_t{256} << 10;

// Fails with kProtocol if the header is malformed.
Status CheckFrame(const MemoryFrame& frame);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_FRAMES_H_
