#include "checkpoint/memory/snapshot_pages.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <utility>

#include "base/unique_fd.h"
#include "checkpoint/criu/pagemap.h"
#include "checkpoint/store/draft.h"
#include "checkpoint/store/packing.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/memory/page_scan.h"
#include "process/procfs/private_memory.h"

namespace ssi::checkpoint {

namespace {

// Returns the large mappings whose contents the snapshot has: a fork may omit
// or wipe a mapping.
Result<std::vector<Vma>> SnapshotMappings(HostPid process,
                                          const ForkSnapshot& snapshot) {
  SSI_ASSIGN(auto scanner, PageScanner::Open(process));
  SSI_ASSIGN(auto areas, snapshot.Areas());
  std::vector<Vma> kept;
  for (const auto& area : LargeAreas(areas)) {
    ScannedPages first;
    SSI_TRY(scanner.Scan(area, first, 1));
    if (!first.contents.empty() &&
        snapshot.HasContents(first.contents.front().address)) {
      kept.push_back(area);
    }
  }
  return kept;
}

// Where the pages of a run come from.
struct Part {
  MemoryRun run{};
  bool kept = false;         // true: the snapshot; false: CRIU's image
  std::uint64_t source = 0;  // the address or offset there
  std::uint64_t offset = 0;  // in the new image
};

std::vector<Part> InOrder(const std::vector<MemoryRun>& written,
                          const std::vector<MemoryRun>& kept) {
  std::vector<Part> parts;
  for (std::uint64_t source = 0; const auto& run : written) {
    parts.push_back({run, false, source});
    source += run.size;
  }
  for (const auto& run : kept) {
    parts.push_back({run, true, run.address});
  }
  std::ranges::sort(parts, {},
                    [](const Part& part) { return part.run.address; });
  for (std::uint64_t offset = 0; Part& part : parts) {
    part.offset = std::exchange(offset, offset + part.run.size);
  }
  return parts;
}

Status Pack(const std::vector<Part>& parts, const UniqueFd& written,
            const ForkSnapshot& snapshot, PageWriter& writer) {
  const auto read = [&](std::uint64_t at, std::span<std::byte> out) -> Status {
    for (auto part =
             std::prev(std::ranges::upper_bound(parts, at, {}, &Part::offset));
         !out.empty(); ++part) {
      const std::uint64_t skipped = at - part->offset;
      const auto piece =
          out.first(std::min(out.size(), part->run.size - skipped));
      SSI_TRY(part->kept ? snapshot.Read(part->source + skipped, piece)
                         : ReadAllAt(written, part->source + skipped, piece));
      at += piece.size();
      out = out.subspan(piece.size());
    }
    return {};
  };
  return parts.empty()
             ? Status()
             : writer.Add(parts.back().offset + parts.back().run.size, read);
}

}  // namespace

Result<SnapshotPages> SnapshotPages::Begin(const std::vector<HostPid>& job,
                                           PreparedDump& dump) {
  SnapshotPages pages(dump.images());
  for (HostPid pid : job) {
    SSI_ASSIGN(ForkSnapshot snapshot, ForkSnapshot::Of(pid));
    SSI_ASSIGN(auto kept, SnapshotMappings(pid, snapshot));
    pages.processes_.push_back({pid, std::move(snapshot), std::move(kept)});
  }
  // Done last: once pages are hidden, CRIU can no longer write them.
  for (const auto& process : pages.processes_) {
    dump.Hide(process.pid, RunsOf(process.kept));
  }
  return pages;
}

// Largest first: copy-on-write uses extra memory until a snapshot is written.
Status SnapshotPages::Write(PageWriter& writer) {
  processes_.sort([](const auto& a, const auto& b) {
    return SizeOf(RunsOf(a.kept)) > SizeOf(RunsOf(b.kept));
  });
  while (!processes_.empty()) {
    SSI_TRY(WriteOf(processes_.front(), writer));
    processes_.pop_front();
  }
  return {};
}

std::uint64_t SnapshotPages::MostCopied() const {
  std::uint64_t bytes = 0;
  for (const Process& process : processes_) {
    bytes += PrivateMemoryOf(process.pid);
  }
  return bytes;
}

Status SnapshotPages::WriteOf(const Process& process,
                              PageWriter& writer) const {
  const std::string map_path =
      fmt::format("{}/pagemap-{}.img", images_, Raw(process.pid));
  SSI_ASSIGN(Pagemap map, ReadPagemap(map_path));
  SSI_ASSIGN(auto contents, process.snapshot.ContentsOf(process.kept));
  // CRIU has already written any pages that could not be hidden.
  const auto parts = InOrder(map.runs, SubtractRuns(contents, map.runs));
  const std::string name = NameOfPagesImage(map.number);
  const std::string pages = images_ + "/" + name;
  SSI_TRY(CheckWrittenByCriu(pages));
  SSI_ASSIGN(UniqueFd written, Open(pages, O_RDONLY));
  SSI_TRY(writer.BeginFile(fmt::format("{}/{}", kImagesName, name)));
  SSI_TRY(Pack(parts, written, process.snapshot, writer));
  written.Reset();
  if (::unlink(pages.c_str()) != 0) {
    return FailErrno(errno, "remove {}", pages);
  }
  map.runs.clear();
  std::ranges::transform(parts, std::back_inserter(map.runs), &Part::run);
  return WritePagemap(map_path, map);
}

}  // namespace ssi::checkpoint
