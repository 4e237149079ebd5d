// Staging area for pre-copied pages. The target keeps them in a separate
// address range of the destination process until the final image arrives, then
// moves them into place with mremap(2), which moves page tables and copies no
// pages. Used by migration/memory/pre_copy.h, Body and the stand-in.
#ifndef SSI_MIGRATION_MEMORY_STAGING_AREA_H_
#define SSI_MIGRATION_MEMORY_STAGING_AREA_H_

#include <cstdint>
#include <vector>

#include "process/image.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// Maps a range of the program to its staging address `at`. Also the wire
// format.
struct StagingPart {
  MemoryRun run{};  // in the program
  std::uint64_t at = 0;
  std::uint64_t is_dense = 0;  // worth huge pages

  [[nodiscard]] bool Has(const MemoryRun& some) const {
    return some.size <= run.size &&
           some.address - run.address <= run.size - some.size;
  }
  [[nodiscard]] std::uint64_t StagedAddressOf(std::uint64_t address) const {
    return at + (address - run.address);
  }
};

struct StagingArea {
  static constexpr std::size_t kMaxStagingParts = 16;
  static constexpr std::uint64_t kFrom = 0x2000'0000'0000;  // 32 TiB
  // The memory covered by one page table.
  static constexpr std::uint64_t kTable = std::uint64_t{2} << 20;
  // Lays out a staging area for the large mappings of a process, with room for
  // growth; `contents` are their populated pages. The result has no parts if no
  // address range is free. Pure.
  static StagingArea For(const std::vector<Vma>& vmas,
                         const std::vector<MemoryRun>& contents);

  std::vector<StagingPart> parts;  // sorted by both addresses
  // Validates the parts: page-aligned, sorted and staged contiguously, as For()
  // creates them.
  [[nodiscard]] bool IsSound() const;
  [[nodiscard]] MemoryRun Whole() const;
  [[nodiscard]] std::vector<MemoryRun> Runs() const;  // in the program
  [[nodiscard]] const StagingPart* PartContaining(const MemoryRun& run) const;
  [[nodiscard]] std::vector<AgentCall> SetupCalls() const;
  static bool SetupSucceeded(std::span<const AgentCall> calls) {
    return calls[0].result > 0 && calls[2].result == 0;
  }
};

// The staged ranges that are still valid once the process is frozen.
struct Staged {
  std::vector<MemoryRun> areas;
  std::vector<MemoryRun> stale;  // pages in them that were since discarded
  std::uint64_t received = 0;    // bytes, in all rounds
};

// Moves the staged pages into place and unmaps the staging area. Call after
// MapAreas and before writing the remaining contents.
Status MoveStagedIntoPlace(CallRunner& runner, const StagingArea& staging,
                           const Staged& staged, const ProcessImage& image);

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_STAGING_AREA_H_
