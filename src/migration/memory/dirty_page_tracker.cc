#include "migration/memory/dirty_page_tracker.h"

#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <mutex>

#include "base/disabled_features.h"
#include "migration/memory/soft_dirty.h"
#include "process/kernel.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/memory/page_scan.h"
#include "process/memory/untracked_writes.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// UFFD_FEATURE_WP_ASYNC (uapi/linux/userfaultfd.h, Linux 6.7): the kernel
// resolves write faults itself and records them in the page tables.
constexpr std::uint64_t kWriteProtectAsync = std::uint64_t{1} << 15;

// uapi/linux/fs.h (Linux 6.7), for PAGEMAP_SCAN.
constexpr std::uint64_t kProtectMatching = 1U << 0;
constexpr std::uint64_t kCheckProtectable = 1U << 1;
constexpr std::uint64_t kPageIsProtectable = 1U << 0;  // by our userfaultfd
constexpr std::uint64_t kPageIsWritten = 1U << 1;

void Append(const PageRegion& region, std::vector<MemoryRun>& runs) {
  if (!runs.empty() && runs.back().address + runs.back().size == region.start) {
    runs.back().size += region.end - region.start;
  } else {
    runs.push_back({region.start, region.end - region.start});
  }
}

bool CanScanFor(std::uint64_t category) {
  auto pagemap = Open("/proc/self/pagemap", O_RDONLY);
  PageRegion region{};
  PagemapScanArg scan{};
  scan.size = sizeof scan;
  scan.start = PageDown(reinterpret_cast<std::uint64_t>(&region));
  scan.end = scan.start + kPageSize;
  scan.vec = reinterpret_cast<std::uint64_t>(&region);
  scan.vec_len = 1;
  scan.category_mask = scan.return_mask = category;
  return pagemap && ::ioctl(pagemap->get(), kPagemapScan, &scan) >= 0;
}

// Returns the scan category of guard pages (MADV_GUARD_INSTALL), or 0 before
// Linux 6.15, which lacks it.
std::uint64_t GuardCategory() {
  static const std::uint64_t known =
      CanScanFor(kPageIsGuard) ? kPageIsGuard : 0;
  return known;
}

// Returns a scan for populated pages. It excludes the shared zero page, guard
// pages, and entries that only hold our write-protect marker.
PagemapScanArg ForContents(const Vma& area) {
  PagemapScanArg scan{};
  scan.size = sizeof scan;
  scan.start = area.start;
  scan.end = area.end;
  scan.category_anyof_mask = kPageIsPresent | kPageIsSwapped;
  scan.category_mask = kPageIsPfnZero | GuardCategory();
  scan.category_inverted = scan.category_mask;
  return scan;
}

Status ScanEach(int pagemap, PagemapScanArg scan,
                const std::function<void(const PageRegion&)>& found) {
  std::array<PageRegion, 512> regions;
  scan.vec = reinterpret_cast<std::uint64_t>(regions.data());
  scan.vec_len = regions.size();
  // One ioctl can return early although the vector has room (seen on 6.18).
  while (scan.start < scan.end) {
    const int count = ::ioctl(pagemap, kPagemapScan, &scan);
    if (count < 0) {
      return FailErrno(errno, "PAGEMAP_SCAN");
    }
    for (int i = 0; i < count; ++i) {
      found(regions[static_cast<std::size_t>(i)]);
    }
    scan.start = scan.walk_end;
  }
  return {};
}

// Returns true if all populated pages are already tracked. A mapping created or
// moved since the last scan is not.
bool IsFullyTracked(int pagemap, const Vma& area) {
  PagemapScanArg scan = ForContents(area);
  scan.category_mask |= kPageIsProtectable;
  scan.category_inverted |= kPageIsProtectable;
  scan.return_mask = kPageIsProtectable;
  scan.max_pages = 1;
  PageRegion region{};
  scan.vec = reinterpret_cast<std::uint64_t>(&region);
  scan.vec_len = 1;
  while (scan.start < scan.end) {
    if (::ioctl(pagemap, kPagemapScan, &scan) != 0) {
      return false;
    }
    scan.start = scan.walk_end;
  }
  return true;
}

// Write-protects the pages, and appends those that were dirty.
Status WriteProtect(int pagemap, const Vma& area,
                    std::vector<MemoryRun>& written) {
  PagemapScanArg scan = ForContents(area);
  scan.flags = kProtectMatching | kCheckProtectable;
  scan.category_mask |= kPageIsWritten;
  scan.return_mask = kPageIsWritten;
  // Work in chunks so that the lock is held briefly. The chunks grow while they
  // find nothing.
  constexpr std::uint64_t kPiece = std::uint64_t{64} << 20;
  for (std::uint64_t piece = kPiece; scan.start < area.end;
       scan.start = scan.end) {
    scan.end = std::min(area.end, scan.start / kPiece * kPiece + piece);
    piece *= 2;
    const std::scoped_lock alone(WriteProtectLock());
    SSI_TRY(ScanEach(pagemap, scan, [&](const PageRegion& region) {
      Append(region, written);
      piece = kPiece;
    }));
  }
  return {};
}

Status AddContents(HostPid pid, const Vma& area,
                   std::vector<MemoryRun>& contents) {
  SSI_ASSIGN(auto scanner, PageScanner::Open(pid));
  ScannedPages pages;
  SSI_TRY(scanner.Scan(area, pages));
  contents.insert(contents.end(), pages.contents.begin(), pages.contents.end());
  return {};
}

Result<UniqueFd> OpenPagemap(HostPid pid) {
  return Open(ProcPath(pid, "pagemap"), O_RDONLY);
}

}  // namespace

Result<DirtyPageTracker> DirtyPageTracker::Begin(Injector& calls, HostPid pid) {
  DirtyPageTracker without(pid, Method::kHashesOnly);
  SSI_ASSIGN(std::int64_t made,
             calls.Call(SYS_userfaultfd, {O_CLOEXEC | UFFD_USER_MODE_ONLY}));
  if (made < 0) {
    return without;
  }
  SSI_ASSIGN(UniqueFd process, PidFdOpen(Raw(pid)));
  auto userfault = PidFdGetFd(process.get(), static_cast<int>(made));
  SSI_TRY(
      calls.MustCall("close", SYS_close, {static_cast<std::uint64_t>(made)}));
  // Only hashes can show that a possibly pinned page need not be sent again.
  const bool may_protect =
      !IsFeatureDisabled("pagemap_scan") && !IsFeatureDisabled("wp_async") &&
      CanScanFor(kPageIsWritten) && !MayPinReadBuffers(pid);
  uffdio_api api{};
  auto enable = [&](std::uint64_t features) {
    api = {UFFD_API, features, 0};
    return userfault && ::ioctl(userfault->get(), UFFDIO_API, &api) == 0;
  };
  // Some kernels accept a feature that they were built without.
  const bool is_enabled = may_protect && enable(kWriteProtectAsync);
  if (is_enabled && (api.features & kWriteProtectAsync) != 0) {
    return DirtyPageTracker(pid, Method::kWriteProtect, *std::move(userfault));
  }
  if (HasSoftDirtyBits() && (is_enabled || enable(0))) {
    return DirtyPageTracker(pid, Method::kSoftDirty, *std::move(userfault));
  }
  return without;
}

std::vector<Vma> DirtyPageTracker::BeginRound() {
  if (method_ == Method::kSoftDirty) {
    marker_ = ClearSoftDirtyBits(pid_);
    method_ = marker_ ? Method::kSoftDirty : Method::kHashesOnly;
  }
  auto vmas = (marker_ ? ReadVmas(pid_) : ReadVmaRanges(pid_))
                  .value_or(std::vector<Vma>());
  vma_count_ = vmas.size();
  return vmas;
}

// mremap moves whole page tables without making their pages soft-dirty. It does
// end a registration with userfaultfd, so one is made only to show that the
// mapping has stayed in place.
Status DirtyPageTracker::TakeAll(const Vma& area,
                                 std::vector<MemoryRun>& written) const {
  // Register() may read all mappings. Each costs as much as hashing this.
  constexpr std::uint64_t kBytesPerVma = 2 * kPageSize;
  std::vector<MemoryRun> contents;
  SSI_TRY(AddContents(pid_, area, contents));
  if (marker_ && !area.Has(kVmaUserfault) &&
      SizeOf(contents) >= vma_count_ * kBytesPerVma) {
    (void)Register(area);
  }
  written.insert(written.end(), contents.begin(), contents.end());
  return {};
}

std::vector<MemoryRun> DirtyPageTracker::CleanPages(
    const std::vector<MemoryRun>& taken) const {
  if (!marker_) {
    return {};
  }
  auto vmas = ReadVmas(pid_).value_or(std::vector<Vma>());
  std::erase_if(vmas, [](const Vma& vma) {
    return !vma.Has(kVmaUserfault) || vma.Has(kVmaMergeable);
  });
  return SoftCleanPages(pid_, *marker_, IntersectRuns(taken, RunsOf(vmas)));
}

// The program may have changed the mapping by now. Registering part of a VMA
// splits it, which would make the program's mremap fail, so check the
// neighbouring VMAs just before and after.
bool DirtyPageTracker::Register(const Vma& area) const {
  const VmaFinder finder;
  auto neighbours = [&] {
    return std::pair(finder.At(pid_, area.start - 1).value_or(Vma()),
                     finder.At(pid_, area.end).value_or(Vma()));
  };
  const auto [below, above] = neighbours();
  uffdio_register range{{area.start, area.size()}, UFFDIO_REGISTER_MODE_WP, 0};
  if (below.end > area.start || (above.size() != 0 && above.start < area.end) ||
      ::ioctl(userfault_.get(), UFFDIO_REGISTER, &range) != 0) {
    return false;
  }
  const auto [now_below, now_above] = neighbours();
  const bool may_be_cut =
      (now_below.end == area.start && now_below.size() != below.size()) ||
      (now_above.start == area.end && now_above.size() != above.size());
  return !may_be_cut ||
         ::ioctl(userfault_.get(), UFFDIO_UNREGISTER, &range.range) != 0;
}

// mremap ends a registration, but may leave the write-protect bits: in the
// moved pages before Linux 6.13, and in a neighbour that they merge with. A
// write then makes such a page writable and keeps its bit, so PAGEMAP_SCAN
// would neither protect nor report it again.
bool DirtyPageTracker::ClearStaleProtection(const Vma& area) {
  uffdio_writeprotect clear{{area.start, area.size()}, 0};
  if (::ioctl(userfault_.get(), UFFDIO_WRITEPROTECT, &clear) == 0) {
    return true;
  }
  // The mapping has just changed. Pages that are not registered count as dirty.
  if (::ioctl(userfault_.get(), UFFDIO_UNREGISTER, &clear.range) != 0) {
    userfault_.Reset();
  }
  return false;
}

Status DirtyPageTracker::Take(const Vma& area,
                              std::vector<MemoryRun>& written) {
  if (!IsExact()) {
    return TakeAll(area, written);
  }
  // Reopened each time, because the fd stays bound to the address space that
  // the process had at open.
  SSI_ASSIGN(UniqueFd pagemap, OpenPagemap(pid_));
  std::vector<MemoryRun> found;
  if (IsFullyTracked(pagemap.get(), area) &&
      WriteProtect(pagemap.get(), area, found)) {
    written.insert(written.end(), found.begin(), found.end());
    return {};
  }
  // Some of it was not tracked, so report all populated pages.
  if (Register(area) && ClearStaleProtection(area)) {
    (void)WriteProtect(pagemap.get(), area, found);
  }
  return AddContents(pid_, area, written);
}

// The kernel has a shortcut for exactly this query (pagemap_scan_pmd_entry).
void DirtyPageTracker::AddPossiblyDirty(const Vma& area,
                                        std::vector<MemoryRun>& runs) const {
  PagemapScanArg scan{};
  scan.size = sizeof scan;
  scan.flags = kCheckProtectable;
  scan.start = area.start;
  scan.end = area.end;
  scan.category_mask = scan.return_mask = kPageIsWritten;
  const auto pagemap = OpenPagemap(pid_);
  std::vector<MemoryRun> found;
  if (!IsExact() || !pagemap ||
      !ScanEach(pagemap->get(), scan, [&found](const PageRegion& region) {
        Append(region, found);
      })) {
    runs.push_back({area.start, area.size()});
    return;
  }
  runs.insert(runs.end(), found.begin(), found.end());
}

Status DirtyPageTracker::Look(const Vma& area, Pages& pages) const {
  if (!IsExact()) {
    const std::size_t before = pages.contents.size();
    SSI_TRY(AddContents(pid_, area, pages.contents));
    pages.written.insert(
        pages.written.end(),
        pages.contents.begin() + static_cast<std::ptrdiff_t>(before),
        pages.contents.end());
    return {};
  }
  SSI_ASSIGN(UniqueFd pagemap, OpenPagemap(pid_));
  PagemapScanArg scan = ForContents(area);
  scan.return_mask = kPageIsWritten | kPageIsProtectable;
  return ScanEach(pagemap.get(), scan, [&pages](const PageRegion& region) {
    Append(region, pages.contents);
    if (region.categories != kPageIsProtectable) {
      Append(region, pages.written);
    }
  });
}

}  // namespace ssi
