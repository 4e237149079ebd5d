#include "node/control/batch_list.h"

#include <poll.h>

#include "base/files.h"

namespace ssi {

namespace {

bool HasEnded(const UniqueFd& process) {
  pollfd end{process.get(), POLLIN, 0};
  return ::poll(&end, 1, 0) != 0;
}

}  // namespace

void BatchList::DropEnded() {
  std::erase_if(batches_, [](const auto& entry) {
    return HasEnded(entry.second.process);
  });
  running_ = batches_.size();
}

Status BatchList::Hear(wire::BatchStatus status) {
  // Each holds an fd, and nobody may ever ask for the list.
  if (batches_.size() > running_ + running_ / 4) {
    DropEnded();
  }
  Batch& batch = batches_[status.pid()];
  if (!batch.process.valid() || HasEnded(batch.process)) {
    auto process = PidFdOpen(status.pid());
    if (!process) {
      batches_.erase(status.pid());
      return std::unexpected(process.error());
    }
    batch.process = *std::move(process);
  }
  status.set_home(node_);
  batch.status = std::move(status);
  return {};
}

void BatchList::AddTo(wire::JobsResponse& jobs) {
  DropEnded();
  for (const auto& [pid, batch] : batches_) {
    *jobs.add_batches() = batch.status;
  }
}

}  // namespace ssi
