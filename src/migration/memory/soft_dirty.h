// Clears and reads the soft-dirty bits of another process's pages
// (Documentation/admin-guide/mm/soft-dirty.rst). Used by DirtyPageTracker.
//
// The program can use the same bits, as Boehm's garbage collector does. The
// first page of its vdso, which no program writes, serves as a marker. It is
// soft-dirty from exec on, and we dirty it again whenever we clear the bits. So
// it is clean only if someone else has cleared them.
#ifndef SSI_MIGRATION_MEMORY_SOFT_DIRTY_H_
#define SSI_MIGRATION_MEMORY_SOFT_DIRTY_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "process/memory/memory.h"

namespace ssi {

inline constexpr std::uint64_t kPagemapSoftDirtyBit = std::uint64_t{1} << 55;

// Returns true if the kernel has the bits (CONFIG_MEM_SOFT_DIRTY).
bool HasSoftDirtyBits();
bool IsSoftDirty(HostPid pid, std::uint64_t address);

// Returns the marker's address. Returns nullopt if the bits do not work, or if
// someone else uses them, in which case they are left alone.
std::optional<std::uint64_t> ClearSoftDirtyBits(HostPid pid);

// Returns those of `pages` that have not changed since `marker` was returned.
// The caller must rule out mremap and KSM, which can replace a page with a
// clean one, and pinned pages (untracked_writes.h).
std::vector<MemoryRun> SoftCleanPages(HostPid pid, std::uint64_t marker,
                                      const std::vector<MemoryRun>& pages);

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_SOFT_DIRTY_H_
