#include "node/control/batch_list.h"

#include <algorithm>

#include "base/files.h"

namespace ssi {

void BatchList::DropEnded() {
  std::erase_if(batches_, [](const auto& entry) {
    return entry.second.process.HasExited();
  });
  running_ = batches_.size();
}

Status BatchList::Hear(wire::BatchStatus status) {
  // Each holds an fd, and nobody may ever ask for the list.
  if (batches_.size() > running_ + running_ / 4) {
    DropEnded();
  }
  Batch& batch = batches_[status.pid()];
  if (batch.process.HasExited()) {
    auto process = ProcessHandle::Open(status.pid());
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

bool BatchList::IsNews(const wire::BatchStatus& status) const {
  const auto known = batches_.find(status.pid());
  return known == batches_.end() ||
         known->second.status.running() != status.running() ||
         known->second.status.startable() != status.startable();
}

void BatchList::AddTo(wire::JobsResponse& jobs) {
  DropEnded();
  for (const auto& [pid, batch] : batches_) {
    *jobs.add_batches() = batch.status;
  }
}

}  // namespace ssi
