#include "checkpoint/criu/prepared_dump.h"

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <map>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/criu/mapping_view.h"
#include "checkpoint/criu/saved_tree.h"
#include "checkpoint/objects/job_fds.h"
#include "checkpoint/processes/personalities.h"
#include "checkpoint/processes/proc_overlay.h"
#include "process/procfs/proc_files.h"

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

Result<std::vector<Vma>> PreparedDump::ShowMappings(HostPid process) {
  SSI_ASSIGN(const std::string smaps, ReadProc(process, "smaps"));
  auto view = ViewOfMappings(smaps, [process](std::uint64_t address) {
    return ReadObject<char>(process, RemoteAddr{address}).has_value();
  });
  if (!view) {
    return RefuseProcess(process, view.error().message);
  }
  // Also if nothing differs: each reading of smaps walks all page tables.
  SSI_TRY(hidden_.ReplaceSmaps(process, view->smaps));
  return std::move(view->corrections);
}

Status PreparedDump::Dump(std::span<const HostPid> processes) {
  std::map<HostPid, std::vector<Vma>> corrections;
  for (const HostPid process : processes) {
    SSI_ASSIGN(corrections[process], ShowMappings(process));
  }
  SSI_TRY(criu_->Dump());
  for (const auto& [process, areas] : corrections) {
    SSI_TRY(SavePersonalities(images_, process));
    if (!areas.empty()) {
      SSI_TRY(EditImage<criu::AddressSpace>(
          PathOfImage(images_, "mm", process),
          std::bind_front(CorrectMappings, areas)));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
