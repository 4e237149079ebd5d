#include "checkpoint/memory/job_pre_copy.h"

#include <sys/mman.h>
#include <sys/syscall.h>

#include <map>

#include "checkpoint/processes/held_process.h"
#include "checkpoint/space/fork_into.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"

namespace ssi::checkpoint {

namespace {

Status AskForHugePages(HostPid process,
                       const std::vector<MemoryRun>& contents) {
  SSI_ASSIGN(auto areas, ReadVmas(process));
  std::erase_if(areas, [&contents](const Vma& area) {
    return area.kind != Vma::Kind::kAnonymous || area.Has(kVmaHuge) ||
           !IsWorthHugePages(area, SizeOf(IntersectRuns(
                                       {{area.start, area.size()}}, contents)));
  });
  if (areas.empty()) {
    return {};
  }
  SSI_ASSIGN(auto held, HeldProcess::Hold(process));
  for (const auto& area : areas) {
    // EINVAL (no transparent huge pages) is ignored.
    SSI_TRY(held->calls().Call(SYS_madvise,
                               {area.start, area.size(), MADV_HUGEPAGE}));
  }
  return {};
}

}  // namespace

Status TrackDirtyPages(memory::PreCopySender& sender,
                       const std::vector<HostPid>& processes) {
  for (const HostPid pid : sender.WorthTracking(processes)) {
    SSI_ASSIGN(auto held, HeldProcess::Hold(pid));
    SSI_ASSIGN(auto tracker, DirtyPageTracker::Begin(held->calls(), pid));
    sender.Add(HomePid{Raw(pid)}, std::move(tracker));
  }
  return {};
}

Status InstallPages(memory::MemoryReceiver& receiver,
                    const std::vector<HostPid>& processes) {
  std::map<HomePid, HostPid> restored;
  for (const HostPid pid : processes) {
    SSI_ASSIGN(const HomePid id, NamespacePidOf(pid));
    restored.emplace(id, pid);
  }
  for (const auto& [id, contents] : receiver.contents()) {
    if (!restored.contains(id)) {
      return Fail(ErrorCode::kProtocol,
                  "received memory for process {}, which was not restored",
                  Raw(id));
    }
    SSI_TRY(AskForHugePages(restored.at(id), contents));
  }
  return receiver.PutInto(restored);
}

}  // namespace ssi::checkpoint
