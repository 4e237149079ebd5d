// What the source of a moving job says of its memory (memory_sender.h) and the
// target takes (memory_receiver.h): frames, one after the other, each with a
// head. Both ends are x86-64.
#ifndef SSI_CHECKPOINT_MEMORY_MEMORY_FRAMES_H_
#define SSI_CHECKPOINT_MEMORY_MEMORY_FRAMES_H_

#include <cstdint>

#include "base/result.h"

namespace ssi::checkpoint {

enum class MemoryWord : std::uint32_t {
  // While the job runs, and after; what is said last of a page counts:
  kPages = 1,  // their contents follow
  kZeros,      // pages of zeros
  kForget,     // they are there no more
  // In the end:
  kContents,  // pages that the process has; all others are empty
  kEnd,
};

struct MemoryFrame {
  MemoryWord word{};
  std::int32_t process = 0;  // its number in the job's namespace
  std::uint64_t address = 0;
  std::uint64_t size = 0;
};
static_assert(sizeof(MemoryFrame) == 24);

// Of kPages and kZeros: they lie between two multiples of it.
constexpr std::uint64_t kMostInFrame = std::uint64_t{256} << 10;

// kProtocol for one that no source of ours sends.
Status CheckFrame(const MemoryFrame& frame);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_FRAMES_H_
