#include "migration/memory/soft_dirty.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <mutex>

#include "base/disabled_features.h"
#include "base/files.h"
#include "process/kernel.h"
#include "process/memory/untracked_writes.h"
#include "process/memory/vmas.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// Reads /proc/PID/pagemap, one page table at a time.
class PagemapReader {
 public:
  explicit PagemapReader(HostPid pid)
      : file_(Open(ProcPath(pid, "pagemap"), O_RDONLY).value_or(UniqueFd())) {}

  // Returns 0 on error.
  std::uint64_t EntryOf(std::uint64_t address) {
    const std::uint64_t page = address / kPageSize;
    const std::uint64_t table = page / entries_.size();
    if (table != table_) {
      table_ = table;
      if (::pread(file_.get(), entries_.data(), sizeof entries_,
                  static_cast<off_t>(table * sizeof entries_)) <= 0) {
        entries_.fill(0);
      }
    }
    return entries_.at(page % entries_.size());
  }

 private:
  UniqueFd file_;
  std::uint64_t table_ = ~std::uint64_t{0};
  std::array<std::uint64_t, 512> entries_{};
};

// A page that is discarded and then read maps the zero page, and so changes
// without becoming dirty. It is not exclusive, or it counts as a file's page.
bool IsCleanEntry(std::uint64_t entry) {
  constexpr std::uint64_t kExclusive = std::uint64_t{1} << 56;
  constexpr std::uint64_t kOfFile = std::uint64_t{1} << 61;
  constexpr std::uint64_t kPresent = std::uint64_t{1} << 63;
  return (entry & (kPresent | kOfFile | kExclusive | kPagemapSoftDirtyBit)) ==
         (kPresent | kExclusive);
}

// The marker does not show a clearing from before a migration or a restart.
bool MayUseSoftDirtyBits(HostPid pid) {
  const auto links = FdLinksOf(pid);
  return !links || std::ranges::any_of(*links, [](const FdLink& link) {
    return link.target.ends_with("/clear_refs") ||
           link.target.ends_with("/pagemap");
  });
}

Status RewriteByte(HostPid pid, std::uint64_t address) {
  SSI_ASSIGN(const MemoryFile memory, MemoryFile::Open(pid));
  std::array<std::byte, 1> byte{};
  SSI_TRY(memory.Read(RemoteAddr{address}, byte));
  return memory.Write(RemoteAddr{address}, byte);
}

}  // namespace

bool HasSoftDirtyBits() {
  const volatile char written = 1;
  return !IsFeatureDisabled("soft_dirty") &&
         IsSoftDirty(HostPid{::getpid()},
                     reinterpret_cast<std::uint64_t>(&written));
}

bool IsSoftDirty(HostPid pid, std::uint64_t address) {
  return (PagemapReader(pid).EntryOf(address) & kPagemapSoftDirtyBit) != 0;
}

std::optional<std::uint64_t> ClearSoftDirtyBits(HostPid pid) {
  const auto vmas = ReadVmaRanges(pid).value_or(std::vector<Vma>());
  const auto vdso = std::ranges::find(vmas, Vma::Kind::kVdso, &Vma::kind);
  if (vdso == vmas.end() || MayUseSoftDirtyBits(pid)) {
    return std::nullopt;
  }
  const std::uint64_t marker = vdso->start;
  const std::scoped_lock alone(WriteProtectLock());
  // The first write checks that the marker can be dirtied again.
  const bool is_cleared = IsSoftDirty(pid, marker) &&
                          RewriteByte(pid, marker) &&
                          WriteProcFile(ProcPath(pid, "clear_refs"), "4") &&
                          !IsSoftDirty(pid, marker) && RewriteByte(pid, marker);
  return is_cleared && IsSoftDirty(pid, marker) ? std::optional(marker)
                                                : std::nullopt;
}

std::vector<MemoryRun> SoftCleanPages(HostPid pid, std::uint64_t marker,
                                      const std::vector<MemoryRun>& pages) {
  PagemapReader pagemap(pid);
  std::vector<MemoryRun> clean;
  for (const MemoryRun& run : pages) {
    const std::uint64_t end = run.address + run.size;
    for (std::uint64_t at = run.address; at < end; at += kPageSize) {
      const std::uint64_t start = at;
      while (at < end && IsCleanEntry(pagemap.EntryOf(at))) {
        at += kPageSize;
      }
      if (start < at) {
        clean.push_back({start, at - start});
      }
    }
  }
  return IsSoftDirty(pid, marker) ? clean : std::vector<MemoryRun>();
}

}  // namespace ssi
