// How mappings that are far larger than their contents are given to CRIU.
#include "checkpoint/criu/reservations.h"

#include <sys/mman.h>

#include <catch2/catch.hpp>

#include "process/kernel.h"

namespace ssi::checkpoint {
namespace {

constexpr std::uint64_t kOneGib = std::uint64_t{1} << 30;
constexpr std::uint64_t kMachineMemory = 4 * kOneGib;

SavedSpace SpaceWithArea(
    std::uint64_t size, unsigned protection,
    unsigned status = criu::AddressSpace::PRIVATE_ANONYMOUS) {
  SavedSpace process;
  auto& area = *process.space.add_areas();
  area.set_end(size);
  area.set_protection(protection);
  area.set_status(status);
  return process;
}

// "START-END" in pages for each area, with "@OFFSET" in its file, "!" if CRIU
// will not make it writable, and "?" for MAP_NORESERVE.
std::vector<std::string> PlannedAreas(std::vector<SavedSpace> processes) {
  PlanReservations(processes, kMachineMemory);
  std::vector<std::string> texts;
  for (const SavedSpace& process : processes) {
    std::string& text = texts.emplace_back();
    for (const auto& area : process.space.areas()) {
      text += fmt::format(
          "{:x}-{:x}{}{}{} ", area.start() / kPageSize, area.end() / kPageSize,
          area.offset() == 0 ? ""
                             : fmt::format("@{:x}", area.offset() / kPageSize),
          (area.status() & criu::AddressSpace::NEVER_WRITABLE) != 0 ? "!" : "",
          (area.flags() & MAP_NORESERVE) != 0 ? "?" : "");
    }
  }
  return texts;
}

using AreaTexts = std::vector<std::string>;

TEST_CASE("a reservation has other bounds than any area of another process") {
  const SavedSpace reserving = SpaceWithArea(kOneGib, PROT_NONE);
  CHECK(PlannedAreas({reserving, reserving,
                      SpaceWithArea(kOneGib, PROT_READ | PROT_WRITE)}) ==
        AreaTexts{"0-1 1-40000! ", "0-2 2-40000! ", "0-40000 "});
}

TEST_CASE("only the parts of a reservation with contents become writable") {
  SavedSpace process =
      SpaceWithArea(8 * kOneGib, PROT_READ, criu::AddressSpace::PRIVATE_FILE);
  process.contents = {{kOneGib, kPageSize},
                      {kOneGib + 2 * kPageSize, kPageSize}};
  CHECK(PlannedAreas({process}) ==
        AreaTexts{"0-40000! 40000-40003@40000 40003-200000@40003! "});
}

TEST_CASE("only a writable area above the machine's memory is not reserved") {
  CHECK(PlannedAreas({SpaceWithArea(8 * kOneGib, PROT_WRITE),
                      SpaceWithArea(kMachineMemory, PROT_WRITE),
                      SpaceWithArea(8 * kOneGib, PROT_NONE, /*status=*/0),
                      SpaceWithArea(16 * kPageSize, PROT_NONE)}) ==
        AreaTexts{"0-200000? ", "0-100000 ", "0-200000 ", "0-10 "});
}

}  // namespace
}  // namespace ssi::checkpoint
