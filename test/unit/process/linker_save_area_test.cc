#include "process/cpu/linker_save_area.h"

#include <algorithm>
#include <tuple>

#include <catch2/catch.hpp>

#include "unit/process/cpus.h"

namespace ssi::test {
namespace {

using RegisterSets = std::vector<std::string>;

CpuTable WithXsaveRow(CpuTable cpu, const CpuidRow& row) {
  cpu.rows.push_back(row);
  std::ranges::sort(cpu.rows, {}, [](const CpuidRow& each) {
    return std::tuple(each.leaf, each.subleaf);
  });
  return cpu;
}

CpuTable WithComponent(CpuTable cpu, std::uint32_t number, std::uint32_t size,
                       std::uint32_t offset) {
  cpu.xcr0 |= std::uint64_t{1} << number;
  return WithXsaveRow(std::move(cpu), {0xd, number, size, offset});
}

CpuTable WithXsavec(CpuTable cpu) {
  return WithXsaveRow(std::move(cpu), {0xd, 1, 0x3});
}

CpuTable WithMpx(CpuTable cpu) {
  return WithComponent(WithComponent(std::move(cpu), 3, 64, 960), 4, 64, 1024);
}

TEST_CASE("without XSAVEC any larger save area overflows", "[cpu]") {
  const auto shows = GENERATE(CpuidShows::kOrigin, CpuidShows::kTarget);
  CHECK(OverflowingRegisters(WithAvx(), WithMpx(WithAvx()), shows) ==
        RegisterSets{"MPX"});
  CHECK(OverflowingRegisters(WithAvx(), WithAvx512(), shows) ==
        RegisterSets{"AVX-512"});
  CHECK(OverflowingRegisters(WithAvx(), WithMpx(WithAvx512()), shows) ==
        RegisterSets{"MPX", "AVX-512"});
  // The same registers, at higher offsets.
  CHECK(OverflowingRegisters(OfAmd(), WithAvx512(), shows) ==
        RegisterSets{"AVX-512"});
}

TEST_CASE("with XSAVEC only registers that may be in use overflow", "[cpu]") {
  const CpuTable home = WithXsavec(WithAvx());
  CHECK(OverflowingRegisters(home, WithAvx512(), CpuidShows::kOrigin).empty());
  CHECK(OverflowingRegisters(home, WithAvx512(), CpuidShows::kTarget) ==
        RegisterSets{"AVX-512"});
  CHECK(OverflowingRegisters(home, WithMpx(WithAvx()), CpuidShows::kTarget)
            .empty());
  CHECK(OverflowingRegisters(WithXsavec(OfAmd()), WithAvx512(),
                             CpuidShows::kTarget)
            .empty());
}

TEST_CASE("with XSAVEC unused registers shift the later ones", "[cpu]") {
  CHECK(OverflowingRegisters(WithXsavec(WithAvx512()), WithMpx(WithAvx512()),
                             CpuidShows::kOrigin) == RegisterSets{"MPX"});
}

TEST_CASE("registers that the linker does not save never overflow", "[cpu]") {
  constexpr auto kShows = CpuidShows::kTarget;
  const CpuTable with_keys = WithComponent(WithAvx(), 9, 8, 2688);
  CHECK(OverflowingRegisters(WithAvx(), with_keys, kShows).empty());
  CHECK(OverflowingRegisters(WithAvx512(), WithAmx(), kShows).empty());
  CHECK(OverflowingRegisters(OnlySse(), WithAvx512(), kShows).empty());
  for (const CpuTable& cpu : {WithAvx(), WithMpx(WithAmx()), ThisCpu()}) {
    CHECK(OverflowingRegisters(cpu, cpu, kShows).empty());
  }
}

}  // namespace
}  // namespace ssi::test
