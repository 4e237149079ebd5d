#include "checkpoint/criu/prepared_dump.h"

#include <unistd.h>

#include <algorithm>

#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/processes/proc_overlay.h"

namespace ssi::checkpoint {

Result<std::unique_ptr<PreparedDump>> PreparedDump::Begin(
    CriuLauncher& place, HostPid root, std::string images,
    std::vector<std::string> terminals) {
  SSI_ASSIGN(HiddenAreas hidden, HiddenAreas::Make());
  std::unique_ptr<PreparedDump> dump(
      new PreparedDump(place, root, std::move(images), std::move(hidden)));
  SSI_TRY(dump->Start(std::move(terminals)));
  return dump;
}

Status PreparedDump::Start(std::vector<std::string> terminals) {
  const KerndatCache answers;
  const ScopedEnvVar module("LD_PRELOAD", hidden_.module());
  const ScopedEnvVar list(kHiddenListVariable, hidden_.list());
  SSI_ASSIGN(UniqueFd socket, place_.StartCriu(hidden_.descriptors(), {}));
  criu_.emplace(std::move(socket));
  terminals_ = std::move(terminals);
  return criu_->PrepareDump(root_, images_, terminals_);
}

PreparedDump::~PreparedDump() {
  criu_.reset();
  place_.WaitForCriu();
}

// CRIU sees orphans as they were when it started (ProcOverlay), which is
// accurate only if the job was already stopped then.
Status PreparedDump::JobIsStopped(const std::vector<std::string>& terminals) {
  const bool knows_all =
      std::ranges::all_of(terminals, [this](const auto& terminal) {
        return std::ranges::find(terminals_, terminal) != terminals_.end();
      });
  if (knows_all && !NeedsProcOverlay(HostPid{::getpid()}, root_)) {
    return {};
  }
  criu_.reset();  // makes CRIU exit
  return Start(terminals);
}

}  // namespace ssi::checkpoint
