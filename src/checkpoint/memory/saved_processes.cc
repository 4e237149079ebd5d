#include "checkpoint/memory/saved_processes.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu/pagemap.h"
#include "checkpoint/criu/saved_tree.h"
#include "checkpoint/criu_images.pb.h"
#include "process/kernel.h"
#include "process/memory/memory_runs.h"

namespace ssi::checkpoint {

namespace {

bool IsPlainArea(const criu::AddressSpace::Area& area) {
  // CRIU's criu/include/image.h.
  constexpr std::uint32_t kStackOrHeap = 1U << 1 | 1U << 5;
  constexpr std::uint32_t kRegularAnonymousPrivate = 1U | 1U << 9;
  return (area.status() & ~kStackOrHeap) == kRegularAnonymousPrivate &&
         area.protection() == (PROT_READ | PROT_WRITE) &&
         (area.flags() & MAP_HUGETLB) == 0;
}

// The kernel puts the number of the new CPU there, and may not do so again.
Result<std::vector<MemoryRun>> FindRseqPages(const std::string& images,
                                             const criu::TreeEntry& process) {
  std::vector<MemoryRun> pages;
  for (const pid_t thread : process.threads()) {
    SSI_ASSIGN(const auto core, ReadImage<criu::CoreSummary>(PathOfImage(
                                    images, "core", HostPid{thread})));
    for (const criu::CoreSummary& entry : core.entries) {
      const std::uint64_t address = entry.thread().rseq().address();
      pages = UniteRuns(pages, {{address - address % kPageSize, kPageSize}});
    }
  }
  return pages;
}

void SplitAreas(const std::vector<std::uint64_t>& splits,
                criu::AddressSpace& space) {
  const auto whole = std::move(*space.mutable_areas());
  space.clear_areas();
  for (criu::AddressSpace::Area area : whole) {
    // The kernel applies the limit of a stack to each of its mappings.
    const bool is_stack = (area.flags() & MAP_GROWSDOWN) != 0;
    for (auto at = std::ranges::upper_bound(splits, area.start());
         !is_stack && at != splits.end() && *at < area.end(); ++at) {
      auto& first = *space.add_areas();
      first = area;
      first.set_end(*at);
      area.set_start(*at);
    }
    *space.add_areas() = std::move(area);
  }
}

}  // namespace

Result<std::vector<SavedProcess>> ReadSavedProcesses(
    const std::string& images) {
  SSI_ASSIGN(const auto tree,
             ReadImage<criu::TreeEntry>(images + "/pstree.img"));
  std::vector<SavedProcess> processes;
  // By pid and executable.
  std::map<std::pair<pid_t, std::uint32_t>, std::size_t> indexes;
  for (const criu::TreeEntry& entry : tree.entries) {
    const HostPid pid{entry.pid()};
    const std::string pagemap = PathOfImage(images, "pagemap", pid);
    if (::access(pagemap.c_str(), F_OK) != 0) {
      continue;
    }
    SSI_ASSIGN(Pagemap map, ReadPagemap(pagemap));
    SSI_ASSIGN(const auto spaces,
               ReadImage<criu::AddressSpace>(PathOfImage(images, "mm", pid)));
    if (spaces.entries.size() != 1) {
      return UnknownImage();
    }
    const criu::AddressSpace& space = spaces.entries.front();
    SavedMemory memory;
    memory.contents = std::move(map.runs);
    SSI_ASSIGN(memory.needed_early, FindRseqPages(images, entry));
    for (const auto& area : space.areas()) {
      if (IsPlainArea(area)) {
        memory.areas.push_back({area.start(), area.end() - area.start()});
      }
    }
    if (const auto parent = indexes.find({entry.parent(), space.executable()});
        parent != indexes.end()) {
      memory.parent = parent->second;
    }
    indexes[{entry.pid(), space.executable()}] = processes.size();
    processes.push_back({pid, map.number, std::move(memory)});
  }
  return processes;
}

Status AdaptImagesToPlan(const std::string& images, const SavedProcess& process,
                         const RefillPlan& plan) {
  if (!plan.splits.empty()) {
    SSI_TRY(EditImage<criu::AddressSpace>(
        PathOfImage(images, "mm", process.pid),
        std::bind_front(SplitAreas, plan.splits)));
  }
  Pagemap map{process.image, {}};
  for (const RefillPart& part : plan.parts) {
    if (part.route != RefillPart::Route::kInstalled) {
      map.runs.push_back({part.address, part.size});
    }
  }
  return WritePagemap(PathOfImage(images, "pagemap", process.pid), map);
}

}  // namespace ssi::checkpoint
