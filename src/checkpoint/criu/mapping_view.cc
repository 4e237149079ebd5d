#include "checkpoint/criu/mapping_view.h"

#include <sys/mman.h>

#include <algorithm>

#include "checkpoint/criu/reservations.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

// Removes and returns the lines of the first mapping. VmFlags is the last one.
std::string_view TakeSmapsEntry(std::string_view& smaps) {
  const std::size_t flags = std::min(smaps.find("\nVmFlags:"), smaps.size());
  const std::size_t newline = smaps.find('\n', flags + 1);
  const std::string_view entry =
      newline == std::string_view::npos ? smaps : smaps.substr(0, newline + 1);
  smaps.remove_prefix(entry.size());
  return entry;
}

bool HasNoPagesToSave(const Vma& area, std::string_view entry) {
  const auto is_zero = [entry](std::string_view field) {
    const std::size_t at = entry.find(field);
    const std::size_t value =
        at == std::string_view::npos
            ? at
            : entry.find_first_not_of(' ', at + field.size());
    return value != std::string_view::npos && entry[value] == '0';
  };
  return area.kind != Vma::Kind::kShared && is_zero("\nAnonymous:") &&
         is_zero("\nSwap:");
}

bool IsMappedByProgram(const Vma& area) {
  return area.kind == Vma::Kind::kAnonymous || area.kind == Vma::Kind::kFile ||
         area.kind == Vma::Kind::kShared;
}

Result<Vma> ShownMapping(Vma area, std::string_view entry,
                         const std::function<bool(std::uint64_t)>& can_read) {
  // CRIU's parasite looks for a vdso at the start of such mappings, and does
  // not survive a fault. From glibc 2.42 on, an executable thread stack begins
  // with a guard region (MADV_GUARD_INSTALL).
  constexpr int kCode = PROT_READ | PROT_EXEC;
  if ((area.prot & kCode) == kCode && area.kind != Vma::Kind::kFile &&
      !can_read(area.start)) {
    area.prot = area.prot & (PROT_READ | PROT_WRITE);
  }
  // CRIU makes every mapping readable, which a seal forbids.
  if (area.Has(kVmaSealed) && (area.prot & PROT_READ) == 0) {
    if (!HasNoPagesToSave(area, entry)) {
      return Fail(ErrorCode::kUnsupported,
                  "has sealed memory (mseal) that is not readable, which criu "
                  "cannot save");
    }
    area.prot = PROT_READ;
  }
  // Before Linux 6.7, CRIU needs 2 GiB of memory to scan each TiB of addresses.
  if (area.kind == Vma::Kind::kAnonymous && area.inode == 0 &&
      area.size() >= kMinReservation && HasNoPagesToSave(area, entry)) {
    area.end = area.start + kPageSize;
  }
  return area;
}

}  // namespace

Result<MappingView> ViewOfMappings(
    std::string_view smaps,
    const std::function<bool(std::uint64_t)>& can_read) {
  MappingView view;
  while (!smaps.empty()) {
    const std::string_view entry = TakeSmapsEntry(smaps);
    SSI_ASSIGN(const auto parsed, ParseSmaps(entry));
    if (parsed.size() != 1 || !IsMappedByProgram(parsed.front())) {
      view.smaps += entry;
      continue;
    }
    const Vma& area = parsed.front();
    SSI_ASSIGN(const Vma shown, ShownMapping(area, entry, can_read));
    const auto letter = [&shown](int right, char sign) {
      return (shown.prot & right) != 0 ? sign : '-';
    };
    view.smaps += fmt::format("{:08x}-{:08x} {}{}{}", shown.start, shown.end,
                              letter(PROT_READ, 'r'), letter(PROT_WRITE, 'w'),
                              letter(PROT_EXEC, 'x'));
    view.smaps += entry.substr(entry.find(' ') + sizeof "rwx");
    if (shown.end != area.end || shown.prot != area.prot ||
        area.Has(kVmaSealed)) {
      view.corrections.push_back(area);
    }
  }
  return view;
}

void CorrectMappings(const std::vector<Vma>& corrections,
                     criu::AddressSpace& space) {
  for (criu::AddressSpace::Area& saved : *space.mutable_areas()) {
    // CRIU lists guard regions as further areas, within the regular ones.
    const Vma* area = (saved.status() & criu::AddressSpace::REGULAR) != 0
                          ? FindVma(corrections, saved.start())
                          : nullptr;
    if (area != nullptr) {
      saved.set_end(area->end);
      saved.set_protection(area->prot);
      saved.set_is_sealed(area->Has(kVmaSealed));
    }
  }
}

}  // namespace ssi::checkpoint
