#include "checkpoint/criu/prepared_restore.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <thread>

#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"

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

}  // namespace

Result<std::unique_ptr<PreparedRestore>> PreparedRestore::Begin(
    CriuLauncher& place, std::vector<InheritedStream> streams,
    const std::vector<pid_t>& taken) {
  std::vector<int> inherited;
  std::ranges::transform(streams, std::back_inserter(inherited),
                         &InheritedStream::fd);
  std::unique_ptr<PreparedRestore> restore(
      new PreparedRestore(place, std::move(streams)));
  const KerndatCache answers;
  SSI_ASSIGN(UniqueFd socket, place.StartCriu(inherited, taken));
  restore->criu_.emplace(std::move(socket));
  return restore;
}

PreparedRestore::~PreparedRestore() {
  criu_.reset();
  place_.WaitForCriu();
}

Result<HostPid> PreparedRestore::Restore(const std::string& images) {
  auto root = criu_->Restore(images, streams_);
  criu_.reset();
  place_.WaitForCriu();
  if (root) {
    SSI_TRY(AwaitStop(*root));
  }
  return root;
}

}  // namespace ssi::checkpoint
