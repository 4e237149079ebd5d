// Memory that has come before its process: it is put into the process that is
// to be, at a place of its own, and moved from there to where it belongs. That
// moves page tables, and no page.
#ifndef SSI_PROCESS_MEMORY_STAGING_AREA_H_
#define SSI_PROCESS_MEMORY_STAGING_AREA_H_

#include <cstdint>
#include <vector>

#include "process/tracing/call_runner.h"
#include "process/image.h"

namespace ssi {

// As it goes between nodes.
struct StagingPart {
  MemoryRun run{};  // in the program
  std::uint64_t at = 0;
  std::uint64_t is_dense = 0;  // worth huge pages

  [[nodiscard]] bool Has(const MemoryRun& some) const {
    return some.size <= run.size &&
           some.address - run.address <= run.size - some.size;
  }
  [[nodiscard]] std::uint64_t PlaceOf(std::uint64_t address) const {
    return at + (address - run.address);
  }
};

struct StagingArea {
  static constexpr std::size_t kMostParts = 16;
  static constexpr std::uint64_t kFrom = 0x2000'0000'0000;  // 32 TiB
  // What one page table maps.
  static constexpr std::uint64_t kTable = std::uint64_t{2} << 20;
  // For the large areas of a process, with room to grow; `contents`: of these.
  // Pure. Without parts where there is no place for it.
  static StagingArea For(const std::vector<Vma>& vmas,
                   const std::vector<MemoryRun>& contents);

  std::vector<StagingPart> parts;  // in order, here and there
  // As For makes them: whole pages, in order, one after the other.
  [[nodiscard]] bool IsSound() const;
  [[nodiscard]] MemoryRun Whole() const;
  [[nodiscard]] std::vector<MemoryRun> Runs() const;  // in the program
  [[nodiscard]] const StagingPart* PartWith(const MemoryRun& run) const;
  [[nodiscard]] std::vector<AgentCall> CallsToMake() const;
  static bool IsMade(std::span<const AgentCall> calls) {
    return calls[0].result > 0 && calls[2].result == 0;
  }
};

// What is of use of it when the process stands still.
struct Staged {
  std::vector<MemoryRun> areas;
  std::vector<MemoryRun> stale;  // pages in these that are empty by now
};

// After MapAreas, before the rest of the contents. The stage is gone then.
Status TakeStaged(CallRunner& runner, const StagingArea& staging, const Staged& staged,
                  const ProcessImage& image);

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_STAGING_AREA_H_
