#include "tasks/home/pool_outlook.h"

#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

#include "base/files.h"
#include "base/wording.h"
#include "proto/states.h"

namespace ssi::tasks {

namespace {

// A worker is fresh for this part of its time.
constexpr int kFreshDivisor = 10;
constexpr Nanos kShortestFreshTime = std::chrono::seconds(10);

// Returns "" if the request fits, or the workers' size is not known yet.
std::string WhyTooSmall(const wire::WorkerPool& pool,
                        const TaskRequest& request) {
  const auto lacks = [&pool](const std::string& need, const auto& size,
                             std::string_view option) {
    return fmt::format(
        "a task needs {}, and the workers of pool {} have {}: lower {}, or add "
        "larger ones with ssictl workers add",
        need, pool.name(), size, option);
  };
  if (pool.has_gpus() && pool.gpus() < request.gpus) {
    return lacks(
        fmt::format("{} GPU{}", request.gpus, request.gpus == 1 ? "" : "s"),
        pool.gpus(), "--gpus");
  }
  if (pool.cpus() != 0 && pool.cpus() < request.cpus()) {
    return lacks(fmt::format("{} CPUs", request.cpus()), pool.cpus(),
                 AdviceFor(Remedy::kCpus));
  }
  if (pool.memory() != 0 && pool.memory() < request.memory) {
    return lacks(FormatSize(request.memory), FormatSize(pool.memory()),
                 "--mem");
  }
  return "";
}

std::string StateOfPool(const wire::WorkerPool& pool) {
  if (GetState(pool) == PoolState::kPaused) {
    return fmt::format("pool {} is {}", pool.name(),
                       pool.reason().empty()
                           ? "paused (see ssictl workers resume)"
                           : pool.reason());
  }
  for (const WorkerState state : {WorkerState::kStarting, WorkerState::kQueued,
                                  WorkerState::kSuspended}) {
    const auto job =
        std::ranges::find(pool.workers(), state, GetState<wire::WorkerJob>);
    if (job != pool.workers().end()) {
      return fmt::format(
          "job {} of pool {} is {}{}", job->job(), pool.name(), job->state(),
          job->reason().empty() ? "" : " (" + job->reason() + ")");
    }
  }
  return fmt::format("pool {}: {}", pool.name(), pool.reason());
}

std::set<std::string> SuspendedWorkersOf(const wire::WorkerPool& pool) {
  std::set<std::string> nodes;
  for (const wire::WorkerJob& job : pool.workers()) {
    if (GetState(job) == WorkerState::kSuspended && !job.node().empty()) {
      nodes.insert(job.node());
    }
  }
  return nodes;
}

}  // namespace

void PoolOutlook::OnNodes(const wire::NodesResponse& nodes, Nanos now) {
  pools_.clear();
  suspended_.clear();
  for (const wire::WorkerPool& pool : nodes.pools()) {
    if (GetState(pool) != PoolState::kRemoving && options_.near.empty()) {
      pools_.push_back(pool);
    }
    suspended_.merge(SuspendedWorkersOf(pool));
  }
  const auto known = std::exchange(nodes_, {});
  for (const wire::NodeStatus& status : nodes.nodes()) {
    const wire::NodeInfo& info = status.info();
    // A node of home's own allocation lasts as long as the batch.
    const Nanos left = info.batch_job() == nodes.nodes(0).info().batch_job() &&
                               !info.batch_job().empty()
                           ? Nanos(0)
                           : InNanos(status.load().time_left());
    Node& node = nodes_[info.name()];
    if (known.contains(info.name())) {
      node = known.at(info.name());
    } else {
      node.terms.joined_at = now;
      node.was_seen_new = !known.empty() || HasJustBegun(info.name());
    }
    node.terms.time_left = left;
    node.terms.in_allocation = !info.batch_job().empty();
    node.terms.in_pool = !info.pool_tag().empty();
    node.terms.is_fresh =
        node.terms.in_pool && node.was_seen_new &&
        now - node.terms.joined_at <=
            std::max(left / kFreshDivisor, kShortestFreshTime);
    if (status.suspended()) {
      suspended_.insert(info.name());
    }
  }
  for (const wire::WorkerPool& pool : nodes.pools()) {
    for (const std::string& name : pool.ended()) {
      suspended_.erase(name);
    }
  }
}

bool PoolOutlook::HasJustBegun(const std::string& node) const {
  return std::ranges::any_of(pools_, [&](const wire::WorkerPool& pool) {
    const auto job =
        std::ranges::find(pool.workers(), node, &wire::WorkerJob::node);
    return job != pool.workers().end() && pool.time_limit() > 0 &&
           pool.time_limit() - job->time_left() <=
               pool.time_limit() / kFreshDivisor;
  });
}

// Once a worker has been of use, a refusal may be the fault of one machine.
void PoolOutlook::OnRefused(const std::string& node, const std::string& reason,
                            Nanos now) {
  const NodeTerms terms = TermsOf(node);
  if (terms.in_pool && !refusals_.AreUsedUp() &&
      refusals_.Add(has_had_worker_ ? terms.joined_at : now, now,
                    node + ": " + reason)) {
    refused_.insert(node);
  }
}

void PoolOutlook::OnUsable(const std::string& node) {
  if (TermsOf(node).in_pool) {
    has_had_worker_ = true;
    refusals_ = {};
    refused_.clear();
  }
}

bool PoolOutlook::HasRunOutOfMemory(const std::string& node) const {
  return std::ranges::any_of(pools_, [&node](const wire::WorkerPool& pool) {
    return std::ranges::contains(pool.out_of_memory(), node);
  });
}

NodeTerms PoolOutlook::TermsOf(const std::string& node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? NodeTerms() : found->second.terms;
}

bool PoolOutlook::Fits(const wire::WorkerPool& pool) const {
  return WhyTooSmall(pool, options_.request).empty();
}

bool PoolOutlook::ExpectsWorkerSoon() const {
  return !refusals_.AreUsedUp() &&
         std::ranges::any_of(pools_, [this](const wire::WorkerPool& pool) {
           return GetState(pool) == PoolState::kActive && Fits(pool);
         });
}

std::string PoolOutlook::WhyUseless() const {
  if (pools_.empty()) {
    return "";
  }
  if (std::ranges::none_of(pools_,
                           [this](const auto& pool) { return Fits(pool); })) {
    return WhyTooSmall(pools_.front(), options_.request);
  }
  return refusals_.AreUsedUp()
             ? fmt::format(
                   "{} tries in a row have failed on workers, the last on {}; "
                   "change that, and {}",
                   FailureRounds::kLimit, refusals_.reason(),
                   AdviceFor(Remedy::kResume))
             : "";
}

std::string PoolOutlook::Describe() const {
  std::vector<std::string> states;
  for (const wire::WorkerPool& pool : pools_) {
    if (Fits(pool)) {
      states.push_back(StateOfPool(pool));
    }
  }
  return fmt::to_string(fmt::join(states, "; "));
}

}  // namespace ssi::tasks
