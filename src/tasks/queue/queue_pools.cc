#include "tasks/queue/queue_pools.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/files.h"
#include "base/paths.h"
#include "base/version.h"
#include "slurm/workers/worker_directory.h"
#include "tasks/queue/pool_choice.h"

namespace ssi::queue {

const wire::WorkerPool* QueuePools::PoolFor(const Job& job) {
  const wire::WorkerPool* found = nullptr;
  for (const wire::WorkerPool& pool : nodes_.pools()) {
    if (pool.state() != "removing" &&
        (pool.tag() == job.user_pool() ||
         (found == nullptr && pool.name() == job.pool()))) {
      found = &pool;
    }
  }
  const bool is_outdated = found != nullptr && found->is_automatic() &&
                           found->reason().contains("to upgrade them");
  if (const Nanos now = SystemClock().Monotonic();
      (found == nullptr || is_outdated) && now >= next_add_[job.pool()]) {
    const Status added = Add(job.pool());
    trouble_ = added ? trouble_ : added.error().message;
    next_add_[job.pool()] = now + std::chrono::seconds(added ? 1 : 60);
  }
  if (used_.insert(found == nullptr ? "" : found->tag()).second &&
      found != nullptr && !marked_.contains(found->tag()) &&
      MakePrivateDir(found->directory()) &&
      WriteFileAtomically(workers::QueueMarkerPath(found->directory()),
                          store_.path(), 0600)) {
    marked_.insert(found->tag());
  }
  return found;
}

Status QueuePools::Add(const std::string& name) {
  SSI_ASSIGN(Store::Template pool, store_.ReadTemplate(name));
  SSI_TRY(pool.settings.release() == SSI_VERSION
              ? Status()
              : PrepareTemplate(pool.settings));
  wire::Request request;
  request.mutable_workers()->set_action(wire::WorkersRequest::ADD);
  request.mutable_workers()->set_settings(pool.settings.SerializeAsString());
  daemon_.Ask(std::move(request), [this](const Result<wire::Response>& answer) {
    trouble_ = answer ? "" : answer.error().message;
    on_change_();
  });
  return {};
}

std::vector<std::string> QueuePools::ReleaseUnused() {
  needed_ = std::exchange(used_, {});
  const bool awaits_successor = !needed_.empty() && !HasSuccessor();
  std::vector<std::string> kept;
  for (wire::WorkerPool& pool : *nodes_.mutable_pools()) {
    if (needed_.contains(pool.tag()) || pool.state() == "removing") {
      continue;
    }
    if (awaits_successor && !pool.workers().empty() &&
        (pool.is_automatic() || marked_.contains(pool.tag()))) {
      kept.push_back(pool.tag());
      continue;
    }
    if (marked_.erase(pool.tag()) > 0) {
      ::unlink(workers::QueueMarkerPath(pool.directory()).c_str());
    }
    // Another queue has other templates.
    if (pool.is_automatic() && store_.ReadTemplate(pool.name())) {
      wire::Request request;
      request.mutable_workers()->set_action(wire::WorkersRequest::REMOVE);
      request.mutable_workers()->set_name(pool.name());
      daemon_.Ask(std::move(request), [](const auto& /*answer*/) {});
      pool.set_state("removing");
    }
  }
  return kept;
}

std::vector<unsigned> QueuePools::WorkerSizes(const std::string& tag) const {
  std::vector<unsigned> sizes;
  for (const wire::NodeStatus& node : nodes_.nodes()) {
    if (node.info().pool_tag() == tag &&
        (node.state() == "up" || node.suspended())) {
      sizes.push_back(static_cast<unsigned>(node.info().cpus_size()));
    }
  }
  return sizes;
}

bool QueuePools::HasSuccessor() const {
  return std::ranges::any_of(
      nodes_.pools(), [this](const wire::WorkerPool& pool) {
        return needed_.contains(pool.tag()) && marked_.contains(pool.tag()) &&
               std::ranges::any_of(pool.workers(), &wire::WorkerJob::stands_by);
      });
}

bool QueuePools::IsRemoving() const {
  return std::ranges::any_of(
      nodes_.pools(), [this](const wire::WorkerPool& pool) {
        return !marked_.contains(pool.tag()) &&
               std::ranges::any_of(
                   pool.workers(), [&pool](const wire::WorkerJob& job) {
                     return job.stands_by() ||
                            (pool.state() == "removing" && job.node().empty() &&
                             job.state() != "ending");
                   });
      });
}

// Without figures that change all the time.
std::string QueuePools::StatusText() const {
  std::string text =
      trouble_.empty() ? "" : fmt::format("problem:    {}\n", trouble_);
  for (const wire::WorkerPool& pool : nodes_.pools()) {
    if (marked_.contains(pool.tag())) {
      text += fmt::format("workers:    pool {}: {} up; {}\n", pool.name(),
                          WorkerSizes(pool.tag()).size(), pool.reason());
    }
  }
  return text;
}

}  // namespace ssi::queue
