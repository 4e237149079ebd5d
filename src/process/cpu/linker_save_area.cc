#include "process/cpu/linker_save_area.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "process/cpu/extended_state.h"

namespace ssi {

namespace {

// An XSAVE state component (Intel SDM volume 1, section 13.1).
struct SavedComponent {
  unsigned number;
  std::string_view name;
};

// The components beyond SSE in the linker's mask, in the order in which XSAVEC
// stores them. Protection keys and AMX are not in the mask.
constexpr unsigned kMpxBounds = 3;
constexpr std::array<SavedComponent, 6> kSavedByLinker = {{{2, "AVX"},
                                                           {kMpxBounds, "MPX"},
                                                           {5, "AVX-512"},
                                                           {6, "AVX-512"},
                                                           {7, "AVX-512"},
                                                           {19, "APX"}}};

bool HasXsavec(const CpuTable& cpu) {
  constexpr std::uint32_t kXsaveLeaf = 0xd;
  constexpr std::uint32_t kXsavecBit = 1U << 1;
  return (cpu.Answer(kXsaveLeaf, 1).eax & kXsavecBit) != 0;
}

// XSAVE stores every enabled component, at a fixed offset.
bool XsaveOverflows(const XsaveLayout& origin, const XsaveLayout& target) {
  return std::ranges::any_of(kSavedByLinker, [&](const SavedComponent& saved) {
    const StatePart* part = target.Find(saved.number);
    return part != nullptr && part->offset + part->size > origin.Size();
  });
}

// XSAVEC packs the enabled components, and stores only those in use. An unused
// component still takes its space, and so shifts the later ones.
bool XsavecOverflows(const XsaveLayout& origin, const XsaveLayout& target,
                     CpuidShows cpuid_shows) {
  std::size_t reserved = 0;
  std::size_t end = 0;
  std::size_t stored_end = 0;
  for (const SavedComponent& saved : kSavedByLinker) {
    const StatePart* known = origin.Find(saved.number);
    reserved += known != nullptr ? known->size : 0;
    const StatePart* part = target.Find(saved.number);
    if (part == nullptr) {
      continue;
    }
    end += part->size;
    // A library that is loaded on the target uses what CPUID shows it, except
    // for MPX, which Linux has not supported since 5.6.
    if (known != nullptr ||
        (cpuid_shows == CpuidShows::kTarget && saved.number != kMpxBounds)) {
      stored_end = end;
    }
  }
  return stored_end > reserved;
}

}  // namespace

std::vector<std::string> OverflowingRegisters(const CpuTable& origin,
                                              const CpuTable& target,
                                              CpuidShows cpuid_shows) {
  if (origin.xcr0 == 0) {
    return {};  // the linker uses FXSAVE, whose size is fixed
  }
  const XsaveLayout from = XsaveLayout::Of(origin);
  const XsaveLayout to = XsaveLayout::Of(target);
  if (HasXsavec(origin) ? !XsavecOverflows(from, to, cpuid_shows)
                        : !XsaveOverflows(from, to)) {
    return {};
  }
  std::vector<std::string> added;
  std::vector<std::string> moved;
  for (const SavedComponent& saved : kSavedByLinker) {
    const StatePart* part = to.Find(saved.number);
    const StatePart* known = from.Find(saved.number);
    auto& names = known == nullptr ? added : moved;
    if (part != nullptr && (known == nullptr || *known != *part) &&
        (names.empty() || names.back() != saved.name)) {
      names.emplace_back(saved.name);
    }
  }
  return added.empty() ? moved : added;
}

}  // namespace ssi
