// Sets of pages, as runs in order of address that do not touch. Pure.
#ifndef SSI_PROCESS_MEMORY_MEMORY_RUNS_H_
#define SSI_PROCESS_MEMORY_MEMORY_RUNS_H_

#include <cstdint>
#include <vector>

#include "process/memory/memory.h"

namespace ssi {

// What of `from` is not in `cut`.
std::vector<MemoryRun> Without(const std::vector<MemoryRun>& from,
                               const std::vector<MemoryRun>& cut);
// What is in both.
std::vector<MemoryRun> Common(const std::vector<MemoryRun>& one,
                              const std::vector<MemoryRun>& other);
// What is in either.
std::vector<MemoryRun> Together(const std::vector<MemoryRun>& one,
                                const std::vector<MemoryRun>& other);
// Takes `most` bytes at most off `runs`, from `next` on.
std::vector<MemoryRun> TakeSome(std::vector<MemoryRun>& runs, std::size_t& next,
                                std::uint64_t most);
std::uint64_t SizeOf(const std::vector<MemoryRun>& runs);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_MEMORY_RUNS_H_
