// Set operations on address ranges. A set is a vector of non-adjacent runs
// sorted by address. Pure; used by the memory transfer code of migration and
// checkpoints.
#ifndef SSI_PROCESS_MEMORY_MEMORY_RUNS_H_
#define SSI_PROCESS_MEMORY_MEMORY_RUNS_H_

#include <cstdint>
#include <vector>

#include "process/memory/memory.h"

namespace ssi {

// Returns the difference `from` - `cut`.
std::vector<MemoryRun> SubtractRuns(const std::vector<MemoryRun>& from,
                                    const std::vector<MemoryRun>& cut);
// Returns the intersection.
std::vector<MemoryRun> IntersectRuns(const std::vector<MemoryRun>& one,
                                     const std::vector<MemoryRun>& other);
// Returns the union, with adjacent runs merged.
std::vector<MemoryRun> UniteRuns(const std::vector<MemoryRun>& one,
                                 const std::vector<MemoryRun>& other);
// Removes and returns up to `most` bytes of `runs`, starting at index `next`,
// which it advances.
std::vector<MemoryRun> PopRuns(std::vector<MemoryRun>& runs, std::size_t& next,
                               std::uint64_t most);
std::uint64_t SizeOf(const std::vector<MemoryRun>& runs);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_MEMORY_RUNS_H_
