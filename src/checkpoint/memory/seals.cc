#include "checkpoint/memory/seals.h"

#include <algorithm>
#include <cerrno>

#include "checkpoint/criu/saved_tree.h"
#include "checkpoint/objects/job_fds.h"
#include "checkpoint/processes/held_process.h"

namespace ssi::checkpoint {

namespace {

bool WillBeReplaced(const ConversionPlan& plan, HostPid pid, const Vma& area) {
  const auto is_its_repair = [&](const Repair& repair) {
    return repair.pid() == Raw(pid) && repair.address() == area.start;
  };
  return area.Deleted() && !IsAioRing(area) &&
         (area.kind == Vma::Kind::kFile || !IsKernelMemory(area) ||
          std::ranges::any_of(plan.repairs, is_its_repair));
}

Status SealAreas(const AddressSpaceImage& saved) {
  constexpr std::uint64_t kMsealCall = 462;  // Linux 6.10
  SSI_ASSIGN(const auto process, HeldProcess::Hold(saved.pid));
  for (const criu::AddressSpace::Area& area : saved.space.areas()) {
    if (!area.is_sealed()) {
      continue;
    }
    SSI_ASSIGN(const std::int64_t result,
               process->calls().Call(
                   kMsealCall, {area.start(), area.end() - area.start(), 0}));
    if (result != 0 && result != -ENOSYS) {
      return FailErrno(static_cast<int>(-result), "seal memory of process {}",
                       Raw(saved.pid));
    }
  }
  return {};
}

}  // namespace

Status CheckNoSealPrevents(const ConversionPlan& plan,
                           const std::vector<ProcessFacts>& job) {
  for (const ProcessFacts& process : job) {
    for (const Vma& area : process.areas) {
      if (area.Has(kVmaSealed) && WillBeReplaced(plan, process.pid, area)) {
        return RefuseProcess(
            process.pid,
            fmt::format("has sealed its mapping of {} (mseal), which cannot "
                        "be saved",
                        area.name));
      }
    }
  }
  return {};
}

Status RestoreSeals(const std::string& images) {
  SSI_ASSIGN(const auto processes, ReadAddressSpaces(images));
  for (const AddressSpaceImage& process : processes) {
    if (std::ranges::any_of(process.space.areas(),
                            &criu::AddressSpace::Area::is_sealed)) {
      SSI_TRY(SealAreas(process));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
