// What CRIU is shown of a process's mappings, and how its image is corrected.
#include "checkpoint/criu/mapping_view.h"

#include <sys/mman.h>

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

constexpr std::uint64_t kGuardedAddress = 0x10000;

std::string SmapsEntry(const std::string& head, int anonymous = 0, int swap = 0,
                       const std::string& flags = "") {
  return fmt::format(
      "{} 00000000 00:00 0\nAnonymous:  {} kB\nSwap:  {} kB\nVmFlags: mr {}\n",
      head, anonymous, swap, flags);
}

Result<MappingView> GuardedView(const std::string& smaps) {
  return ViewOfMappings(
      smaps, [](std::uint64_t address) { return address != kGuardedAddress; });
}

TEST_CASE("criu sees ordinary mappings as they are") {
  const std::string smaps = SmapsEntry("00010000-00020000 rw-p") +
                            SmapsEntry("00020000-00030000 rwxp") +
                            SmapsEntry("100000000-200000000 ---p", 4) +
                            SmapsEntry("200000000-300000000 rw-p", 0, 4) +
                            SmapsEntry("300000000-400000000 rw-s");
  const MappingView view = GuardedView(smaps).value();
  CHECK(view.smaps == smaps);
  CHECK(view.corrections.empty());
}

TEST_CASE("criu sees no guarded code, reservation or sealed PROT_NONE") {
  const MappingView view =
      GuardedView(SmapsEntry("00010000-00020000 rwxp", 4) +
                  SmapsEntry("00020000-00030000 ---p", 0, 0, "sl") +
                  SmapsEntry("100000000-200000000 ---p"))
          .value();
  CHECK(view.smaps == SmapsEntry("00010000-00020000 rw-p", 4) +
                          SmapsEntry("00020000-00030000 r--p", 0, 0, "sl") +
                          SmapsEntry("100000000-100001000 ---p"));

  criu::AddressSpace space;
  const auto shown = ParseSmaps(view.smaps).value();
  for (const Vma& area : shown) {
    auto& saved = *space.add_areas();
    saved.set_start(area.start);
    saved.set_end(area.end);
    saved.set_protection(area.prot);
    saved.set_status(criu::AddressSpace::REGULAR);
  }
  auto& guard = *space.add_areas();
  guard.set_start(kGuardedAddress);
  guard.set_end(0x11000);
  CorrectMappings(view.corrections, space);
  CHECK(space.areas(0).protection() == (PROT_READ | PROT_WRITE | PROT_EXEC));
  CHECK(!space.areas(0).is_sealed());
  CHECK(space.areas(1).protection() == PROT_NONE);
  CHECK(space.areas(1).is_sealed());
  CHECK(space.areas(2).end() == 0x200000000);
  CHECK(guard.end() == 0x11000);
}

TEST_CASE("sealed contents that nobody can read are refused") {
  const auto view =
      GuardedView(SmapsEntry("00020000-00030000 ---p", 4, 0, "sl"));
  REQUIRE(!view);
  CHECK_THAT(view.error().message, Catch::Contains("mseal"));
}

}  // namespace
}  // namespace ssi::checkpoint
