// StandIn: mappings that stay while the process is remote, because they cannot
// be recreated ("kept") or are sealed.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

#include "deputy/stand_in/io_rings.h"
#include "deputy/stand_in/stand_in.h"
#include "fs/mapped/file_writers.h"
#include "fs/mapped/kept_file.h"
#include "process/memory/memory_runs.h"
#include "process/robust_list.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// ---- leaving ----------------------------------------------------------------

namespace {

// A container can have the user's data mounted at a system path. Its image is
// kept only if we cannot open it, as on a FUSE mount of its user namespace.
bool IsKeptSystemFile(const Vma& vma, const FileView& view) {
  return IsSystemPath(view.PathInside(vma.name)) &&
         (!view.is_separate() || (!vma.Deleted() && !view.OpenMapped(vma)));
}

// Classifies a kept mapping. Even a read-only one may have other writers.
bool IsSharedMemory(const Vma& vma, const FileView& view) {
  return vma.kind == Vma::Kind::kShared &&
         (vma.Has(kVmaMayWrite) || !IsKeptSystemFile(vma, view));
}

}  // namespace

// Shared memory must not hold data that the remote kernel itself accesses.
Status StandIn::CheckSharedMemory(const ProcessImage& image) const {
  const FileView view(living());
  auto is_in_it = [&](std::uint64_t address) {
    const Vma* vma = FindVma(vmas_, address);
    return vma != nullptr && IsSharedMemory(*vma, view);
  };
  if (std::ranges::none_of(image.files, &MappedFile::at_home)) {
    return {};
  }
  for (const ThreadImage& thread : image.threads) {
    if (is_in_it(Raw(thread.registers.sp())) ||
        is_in_it(thread.alternate_stack.sp)) {
      return Fail(ErrorCode::kUnsupported, "it has a stack in shared memory");
    }
    if (UsesRobustLock(living(), thread.robust_list)) {
      return Fail(ErrorCode::kRetry,
                  "it shares memory and holds a robust lock");
    }
  }
  return {};
}

// The mapping is reused in place when the process returns. At each departure it
// gets a new id, for its contents at that time.
Status StandIn::CaptureKept(ImageArea& area, MappedFiles& files,
                            const FileView& view, const PageScanner& scanner,
                            ScannedPages& pages) {
  const Vma& vma = area.vma;
  KeptFile file;
  file.end = vma.offset + vma.size();
  if (vma.kind == Vma::Kind::kFile) {
    ScannedPages changed;
    SSI_TRY(scanner.Scan(vma, changed));
    AgentRunner runner = RunnerOf(first());
    auto below = ReadKeptFile(living(), runner, vma, changed.contents);
    stop_pending_ |= runner.stop_pending();
    if (!below && !vma.Has(kVmaSealed)) {
      return std::unexpected(below.error());  // its changed pages would be lost
    }
    if (below) {
      file = *std::move(below);
      pages.contents.insert(pages.contents.end(), changed.contents.begin(),
                            changed.contents.end());
    }
    pages.guards.insert(pages.guards.end(), changed.guards.begin(),
                        changed.guards.end());
    auto is_its_code = [&vma](const Vma& other) {
      return other.inode == vma.inode && (other.prot & PROT_EXEC) != 0;
    };
    if (!IsKeptSystemFile(vma, view) &&
        std::ranges::none_of(vmas_, is_its_code)) {
      SSI_TRY(AddDigest(living(), vma, file));
    }
  }
  area.source = ImageArea::Source::kKept;
  const bool is_shared = IsSharedMemory(vma, view);
  area.vma.name = view.PathInside(vma.name);
  area.file =
      is_shared ? files.AddAtHome(vma) : files.AddKept(vma, std::move(file));
  area.kept_at = vma.start;
  kept_.push_back(area);
  return {};
}

Status StandIn::EmptyKept() {
  AgentRunner runner = RunnerOf(first());
  CallBatch batch(runner);
  for (const auto& area : kept_) {
    if (area.vma.kind == Vma::Kind::kFile && !area.vma.Has(kVmaSealed)) {
      AddDropPrivatePages(batch, {area.vma.start, area.vma.size()});
    } else if (area.vma.name == kIoRingName) {
      // A store could submit a request to a polling kernel thread. Now it
      // faults, which brings the process home.
      batch.Add("mprotect of an io_uring", SYS_mprotect,
                {area.vma.start, area.vma.size(), PROT_READ});
    }
  }
  auto status = batch.Flush();
  stop_pending_ |= runner.stop_pending();
  return status;
}

// Sealed mappings cannot be unmapped. Their pages return with the image, and
// pages missing from it must be empty, so they are dropped now. The kernel
// refuses that for read-only mappings, which cannot change remotely either.
Status StandIn::EmptySealed() {
  AgentRunner runner = RunnerOf(first());
  CallBatch batch(runner);
  sealed_.clear();
  for (const auto& vma : vmas_) {
    bool kept = std::any_of(kept_.begin(), kept_.end(), [&](const auto& area) {
      return area.vma.start == vma.start;
    });
    if (vma.Has(kVmaSealed) && !kept) {
      sealed_.push_back({vma.start, vma.size()});
      batch.Add("madvise of sealed memory", SYS_madvise,
                {vma.start, vma.size(), MADV_DONTNEED}, EPERM);
    }
  }
  return batch.Flush();
}

// ---- retained pages ---------------------------------------------------------

std::vector<MemoryRun> StandIn::ReleaseRetainedPages() {
  if (retained_.parts.empty()) {
    return {};
  }
  return SubtractRuns({std::exchange(retained_, {}).Whole()},
                      UniteRuns(RangesToKeep(), {}));
}

Status StandIn::UnmapRetainedPages() {
  AgentRunner runner = RunnerOf(first());
  Status unmapped = UnmapRanges(runner, ReleaseRetainedPages());
  stop_pending_ |= runner.stop_pending();
  return unmapped;
}

// ---- coming home ------------------------------------------------------------

// Marks the sealed mappings of a returning image that never left the stand-in.
void StandIn::KeepSealed(std::vector<ImageArea>& areas) const {
  for (auto& area : areas) {
    std::uint64_t at = area.vma.start;
    for (const auto& run : sealed_) {
      if (run.address <= at && at < run.address + run.size) {
        at = run.address + run.size;
      }
    }
    if (area.vma.Has(kVmaSealed) && at >= area.vma.end) {
      area.source = ImageArea::Source::kKept;
    }
  }
}

// Replays on the kept mappings any munmap and mremap that happened remotely.
Status StandIn::MatchKept() {
  AgentRunner runner = RunnerOf(first());
  CallBatch batch(runner);
  std::vector<ImageArea> now;
  for (const auto& kept : kept_) {
    std::uint64_t at = kept.vma.start;  // handled up to here
    for (auto& area : incoming_.image.areas) {
      if (area.file != kept.file) {
        continue;
      }
      std::uint64_t from = kept.vma.start + (area.vma.offset - kept.vma.offset);
      if (area.vma.offset < kept.vma.offset || from < at ||
          from + area.vma.size() > kept.vma.end) {
        return Fail(ErrorCode::kUnsupported,
                    "a mapping of {} changed its layout on the remote node",
                    kept.vma.name);
      }
      area.source = ImageArea::Source::kKept;
      area.kept_at = from;
      if (from > at) {
        batch.Add("munmap", SYS_munmap, {at, from - at});
      }
      at = from + area.vma.size();
      if (from != area.vma.start) {
        batch.Add("mremap", SYS_mremap,
                  {from, area.vma.size(), area.vma.size(),
                   MREMAP_MAYMOVE | MREMAP_FIXED, area.vma.start});
      }
      ImageArea moved = area;
      moved.vma.name = kept.vma.name;
      now.push_back(moved);
    }
    if (at < kept.vma.end) {
      batch.Add("munmap", SYS_munmap, {at, kept.vma.end - at});
    }
  }
  SSI_TRY(batch.Flush());
  kept_ = std::move(now);
  return {};
}

}  // namespace ssi
