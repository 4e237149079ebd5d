#include "checkpoint/criu/prepared_dump.h"

#include <unistd.h>

#include <algorithm>

#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/processes/proc_overlay.h"

namespace ssi::checkpoint {

Result<std::unique_ptr<PreparedDump>> PreparedDump::Begin(
    CriuLauncher& place, HostPid root, std::string images,
    std::vector<std::string> externals) {
  SSI_ASSIGN(HiddenAreas hidden, HiddenAreas::Make());
  std::unique_ptr<PreparedDump> dump(
      new PreparedDump(place, root, std::move(images), std::move(hidden)));
  SSI_TRY(dump->Start(std::move(externals)));
  return dump;
}

Status PreparedDump::Start(std::vector<std::string> externals) {
  const KerndatCache answers;
  const ScopedEnvVar module("LD_PRELOAD", hidden_.module());
  const ScopedEnvVar list(kHiddenListVariable, hidden_.list());
  SSI_ASSIGN(UniqueFd socket,
             place_.StartCriu(hidden_.descriptors(), {}, root_));
  criu_.emplace(std::move(socket));
  externals_ = std::move(externals);
  return criu_->PrepareDump(root_, images_, externals_);
}

PreparedDump::~PreparedDump() {
  criu_.reset();
  place_.WaitForCriu();
}

// CRIU sees orphans as they were when it started (ProcOverlay), which is
// accurate only if the job was already stopped then.
Status PreparedDump::JobIsStopped(const std::vector<std::string>& externals) {
  const bool knows_all =
      std::ranges::all_of(externals, [this](const auto& external) {
        return std::ranges::contains(externals_, external);
      });
  if (knows_all && !NeedsProcOverlay(HostPid{::getpid()}, root_)) {
    return {};
  }
  criu_.reset();  // makes CRIU exit
  return Start(externals);
}

}  // namespace ssi::checkpoint
