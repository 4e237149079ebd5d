#include "process/cpu/vector_registers.h"

#include <cpuid.h>

#include <algorithm>

#include "process/cpu/extended_state.h"

namespace ssi {

namespace {

// Intel SDM volume 1, section 13.4.
constexpr std::size_t kMxcsrOffset = 24;
constexpr std::size_t kMxcsrSize = 2;
constexpr std::size_t kXstateBvOffset = 512;
constexpr StatePart kSsePart = {1, 160, 256};

using VectorParts = std::array<StatePart, 5>;

// An absent component has offset 0. This asks the CPU itself, since CpuHere()
// may describe a simulated one.
VectorParts FindVectorParts() {
  VectorParts parts = {
      {kSsePart, {2, 0, 256}, {5, 0, 64}, {6, 0, 512}, {7, 0, 1024}}};
  for (StatePart& part : std::span(parts).subspan(1)) {
    if ((VectorComponents() >> part.number & 1) != 0) {
      unsigned unused = 0;
      __get_cpuid_count(0xd, part.number, &unused, &part.offset, &unused,
                        &unused);
    }
  }
  return parts;
}

const VectorParts& VectorPartsHere() {
  static const VectorParts kParts = FindVectorParts();
  return kParts;
}

}  // namespace

std::uint64_t VectorComponents() {
  static const std::uint64_t kComponents = [] {
    unsigned unused = 0;
    unsigned features = 0;
    unsigned enabled = 0;
    __get_cpuid(1, &unused, &unused, &features, &unused);
    if ((features & bit_OSXSAVE) != 0) {
      __asm__ volatile("xgetbv" : "=a"(enabled) : "c"(0) : "edx");
    }
    return enabled & 0b1110'0110U;
  }();
  return kComponents;
}

std::size_t VectorAreaSize() {
  std::size_t size = kMinXsaveSize;
  for (const StatePart& part : VectorPartsHere()) {
    if (part.offset != 0) {
      size = std::max<std::size_t>(size, part.offset + part.size);
    }
  }
  return size;
}

VectorRegisters ReadVectorRegisters(std::span<const std::byte> area) {
  VectorRegisters registers{};
  std::ranges::copy(area.subspan(kMxcsrOffset, kMxcsrSize), registers.begin());
  const auto in_use = std::to_integer<unsigned>(area[kXstateBvOffset]);
  std::size_t at = kMxcsrSize;
  for (const StatePart& part : VectorPartsHere()) {
    if (part.offset != 0 && (in_use >> part.number & 1) != 0) {
      std::ranges::copy(area.subspan(part.offset, part.size),
                        registers.begin() + at);
    }
    at += part.size;
  }
  return registers;
}

bool WriteVectorRegisters(std::span<const std::byte> registers,
                          std::span<std::byte> area) {
  if (registers.size() != sizeof(VectorRegisters) || VectorComponents() == 0) {
    return false;
  }
  std::ranges::copy(registers.first(kMxcsrSize),
                    area.subspan(kMxcsrOffset).begin());
  std::size_t at = kMxcsrSize;
  for (const StatePart& part : VectorPartsHere()) {
    const auto bytes = registers.subspan(at, part.size);
    const std::byte bit = std::byte{1} << part.number;
    at += part.size;
    // SSE code is slow while the upper halves are marked as in use. MXCSR is
    // loaded with the SSE component.
    if (part != kSsePart && std::ranges::all_of(bytes, [](std::byte byte) {
          return byte == std::byte{};
        })) {
      area[kXstateBvOffset] &= ~bit;
    } else if (part.offset == 0) {
      return false;
    } else {
      area[kXstateBvOffset] |= bit;
      std::ranges::copy(bytes, area.subspan(part.offset).begin());
    }
  }
  return true;
}

}  // namespace ssi
