// How many threads write or read pages. Used by PageWriter and PageReader.
#ifndef SSI_CHECKPOINT_PAGES_PAGE_THREADS_H_
#define SSI_CHECKPOINT_PAGES_PAGE_THREADS_H_

#include <algorithm>
#include <cstdint>

#include "base/cpus.h"

namespace ssi::checkpoint {

// Each has buffers of its own, which count against the job's memory.
inline constexpr std::size_t kMaxPageThreads = 32;

// One for each of the caller's CPUs, if there is work for so many.
inline std::size_t ThreadsForPages(std::uint64_t bytes) {
  constexpr std::uint64_t kMinBytesPerThread = std::uint64_t{1} << 20;
  const std::size_t useful =
      std::min(bytes / kMinBytesPerThread, kMaxPageThreads);
  return useful < 2 ? 1
                    : std::clamp<std::size_t>(AllowedCpus().size(), 1, useful);
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PAGE_THREADS_H_
