#include "checkpoint/criu/prepared_restore.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <thread>

#include <fmt/ranges.h>

#include "checkpoint/criu/adapt_images.h"
#include "checkpoint/criu/executable_files.h"
#include "checkpoint/criu/hidden_areas.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/criu/page_request.h"
#include "checkpoint/criu/reservations.h"
#include "checkpoint/memory/seals.h"
#include "checkpoint/processes/personalities.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "process/signals/signal_queues.h"
#include "process/tracing/tracee.h"

namespace ssi::checkpoint {

namespace {

// CRIU detaches from a restored process with its SIGSTOP still pending. A
// tracer that attached to one thread now would intercept the signal, and the
// other threads would run too early, without all of their memory.
Status AwaitStop(HostPid root) {
  constexpr std::chrono::microseconds kStopPollPeriod{20};
  constexpr std::chrono::seconds kRestoreStopTimeout{10};
  const auto end = std::chrono::steady_clock::now() + kRestoreStopTimeout;
  for (HostPid process : TreeBelow(root)) {
    while (!IsStoppedOrGone(process)) {
      if (std::chrono::steady_clock::now() > end) {
        return Fail(ErrorCode::kSystem, "restored process {} is not stopped",
                    Raw(process));
      }
      std::this_thread::sleep_for(kStopPollPeriod);
    }
  }
  return {};
}

// The thread must be in a group stop, to which it returns by itself.
Status SetMaskOfStopped(HostPid thread, std::uint64_t mask) {
  const Tracee tracee(thread);
  SSI_TRY(tracee.Seize(0));
  SSI_TRY(tracee.Wait());
  SSI_TRY(tracee.SetSignalMask(mask));
  return tracee.Detach();
}

}  // namespace

Result<std::unique_ptr<PreparedRestore>> PreparedRestore::Begin(
    CriuLauncher& place, std::vector<InheritedStream> streams,
    const std::vector<pid_t>& taken, const std::vector<pid_t>& high_exits,
    RestoreHelper* helper) {
  std::vector<int> inherited;
  std::ranges::transform(streams, std::back_inserter(inherited),
                         &InheritedStream::fd);
  std::unique_ptr<PreparedRestore> restore(
      new PreparedRestore(place, std::move(streams), helper));
  const KerndatCache answers;
  SSI_ASSIGN(const HiddenAreas library, HiddenAreas::Make());
  const ScopedEnvVar zombies(kHighExitsVariable,
                             fmt::format(",{},", fmt::join(high_exits, ",")));
  const ScopedEnvVar server(kPageServerVariable,
                            helper != nullptr ? helper->ServerName() : "");
  const ScopedEnvVar preload("LD_PRELOAD", library.module());
  inherited.push_back(library.descriptors()[0]);
  SSI_ASSIGN(UniqueFd socket, place.StartCriu(inherited, taken, std::nullopt));
  restore->criu_.emplace(std::move(socket));
  return restore;
}

PreparedRestore::~PreparedRestore() {
  criu_.reset();
  place_.WaitForCriu();
}

Result<HostPid> PreparedRestore::Restore(const std::string& images) {
  SSI_TRY(AdaptReservations(images));
  SSI_TRY(SeparateExecutablesFromFds(images));
  // The kernel may deliver other pending signals before CRIU's SIGSTOP. Their
  // frames would be overwritten when the stacks' pages are installed later
  // (InstallPages). CRIU sends SIGTSTP instead to a suspended process.
  SSI_ASSIGN(const SignalMasks masks,
             BlockSignalsInImages(images, ~SignalBit(SIGTSTP)));
  auto root = criu_->Restore(images, streams_, helper_);
  criu_.reset();
  place_.WaitForCriu();
  if (!root) {
    return root;
  }
  SSI_TRY(AwaitStop(*root));
  SSI_TRY(RestoreSeals(images));
  for (const auto& [thread, mask] : masks) {
    SSI_TRY(RestorePersonality(images, thread));
    SSI_TRY(SetMaskOfStopped(thread, mask));
  }
  SSI_TRY(AwaitStop(*root));
  return root;
}

}  // namespace ssi::checkpoint
