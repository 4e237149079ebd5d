#include "slurm/workers/policy.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <tuple>

#include "base/files.h"
#include "base/text_format.h"

namespace ssi::workers {

namespace {

using PoolList = std::vector<const Pool*>;
using JobState = Job::State;

constexpr double kShortestLeadTime = 600;
constexpr double kQueueWaitFactor = 1.5;
// Waiting work reaches a new worker, and shows in its load, within this time.
constexpr double kSettleTime = 4;
constexpr double kDrainRetry = 15;
constexpr double kCancelRetry = 60;
constexpr int kMaxRefusedWorkers = 3;

// ---- supply -----------------------------------------------------------------

// Whether the worker has less than the lead time left, and needs a successor.
bool IsExpiring(const Pool& pool, const Job& job) {
  if (job.state != JobState::kRunning || job.node.leaves_at == 0) {
    return false;
  }
  double lead = kShortestLeadTime;
  for (const double wait : pool.record().queue_waits()) {
    lead = std::max(lead, kQueueWaitFactor * wait);
  }
  return job.node.leaves_at - pool.now() <=
         std::min(lead, (job.node.leaves_at - job.record.joined_at()) / 2);
}

// A worker that takes no more work still accounts for the work that it holds.
Capacity CapacityOf(const Job& job) {
  Capacity capacity{.node = job.record.node(),
                    .memory = job.record.memory(),
                    .gpus = job.record.gpus()};
  if (job.state == JobState::kRejoining ||
      (job.state == JobState::kRunning && job.node.is_open)) {
    capacity.cpus = job.record.cpus();
  } else if (job.state == JobState::kRunning ||
             job.state == JobState::kDraining ||
             job.state == JobState::kSuspended) {
    capacity.cpus = job.node.busy_cpus;
  }
  return capacity;
}

// Until a worker has shown its size, one is assumed to suffice.
Capacity CapacityOfNext(const Pool& pool) {
  constexpr unsigned kAny = std::numeric_limits<unsigned>::max();
  const PoolRecord& record = pool.record();
  return {.cpus = record.cpus() == 0 ? kAny : record.cpus(),
          .memory = record.cpus() == 0 ? UINT64_MAX : record.memory(),
          .gpus = record.has_gpus() ? record.gpus() : kAny};
}

bool RefusesPool(const Need& need, const Pool& pool) {
  const auto& ended = pool.record().ended();
  return ended.size() >= kMaxRefusedWorkers &&
         std::all_of(ended.end() - kMaxRefusedWorkers, ended.end(),
                     [&](const auto& n) { return need.refused.contains(n); });
}

bool PlaceOnNext(const Pool& pool, Needs& needs) {
  Capacity capacity = CapacityOfNext(pool);
  bool any = false;
  for (Need& need : needs) {
    any = (!RefusesPool(need, pool) && Place(need, capacity)) || any;
  }
  return any;
}

void ForEachJob(const PoolList& pools, const auto& visit) {
  for (const Pool* pool : pools) {
    for (const Job& job : pool->jobs()) {
      visit(*pool, job);
    }
  }
}

// Returns the needs that the nodes which will stay cannot hold.
Needs UnmetNeeds(const PoolList& pools, const Demand& demand) {
  const auto is_pinned = [](const Need& need) {
    return need.kind == Need::Kind::kPinnedTask;
  };
  Needs needs = demand.needs;
  std::vector<Capacity> lasting = demand.other_nodes;
  ForEachJob(pools, [&](const Pool& pool, const Job& job) {
    Capacity capacity = CapacityOf(job);
    if (!IsExpiring(pool, job)) {
      lasting.push_back(capacity);
      return;
    }
    capacity.cpus = job.node.busy_cpus;
    for (Need& need : needs) {
      if (is_pinned(need)) {
        Place(need, capacity);
      }
    }
  });
  for (const Capacity& capacity : lasting) {
    PlaceAll(needs, capacity);
  }
  std::erase_if(needs, is_pinned);
  return needs;
}

// ---- cancelling and releasing -----------------------------------------------

void OrderCancel(const Pool& pool, const Job& job, const std::string& reason,
                 Plan& plan) {
  if (!job.record.id().empty() && job.state != JobState::kCancelled &&
      pool.now() - job.cancelled_at >= kCancelRetry) {
    plan.cancel.insert(plan.cancel.begin(), {job.record.serial(), reason});
  }
}

// Assigns needs to the jobs that have yet to join, and cancels the others.
void PlanAwaited(const Pool& pool, Needs& needs, Plan& plan) {
  auto count = std::ranges::count_if(pool.jobs(), [](const Job& job) {
    return !job.IsAwaited() && !job.IsAboutToEnd();
  });
  for (const Job& job : pool.jobs()) {
    if (!job.IsAwaited()) {
      continue;
    }
    if (pool.record().state() == PoolRecord::PAUSED) {
      OrderCancel(pool, job, "the pool is paused", plan);
    } else if (++count > pool.settings().max()) {
      OrderCancel(pool, job, "it exceeds --max", plan);
    } else if (job.state == JobState::kStarting &&
               pool.now() - job.since >= kJoinLimit) {
      OrderCancel(pool, job, "its ssid has not joined", plan);
    } else if (!PlaceOnNext(pool, needs)) {
      plan.surplus.insert(job.record.serial());
      if (pool.now() - job.needed_at >= pool.settings().idle_seconds()) {
        OrderCancel(pool, job, "no work waits for it", plan);
      }
    }
  }
}

void PlanIdle(const Pool& pool, const Needs& needs, Plan& plan) {
  for (const Job& job : pool.jobs()) {
    const double idle = pool.now() - std::max(job.worked_at, job.since);
    if (job.state != JobState::kRunning || idle < 2 * kSettleTime) {
      continue;
    }
    // Work that fits gets some more time to arrive.
    if (Needs trial = needs;
        PlaceAll(trial, CapacityOf(job)) &&
        idle < pool.settings().idle_seconds() + kDrainRetry) {
      continue;
    }
    if (idle >= pool.settings().idle_seconds()) {
      plan.drain.push_back(
          {job.record.serial(),
           "it was idle for " + FormatDuration(InNanos(idle))});
    } else if (plan.has_demand &&
               (job.worked_at == 0 ||
                pool.jobs().size() >= pool.settings().max())) {
      plan.drain.push_back(
          {job.record.serial(), "the waiting work cannot use it"});
    }
  }
}

void PlanRemoval(const Pool& pool, Plan& plan) {
  const std::string reason = "the pool is being removed";
  for (const Job& job : pool.jobs()) {
    if (pool.record().state() == PoolRecord::CANCELLING || job.IsAwaited() ||
        job.IsAboutToEnd() ||
        (job.state == JobState::kSuspended && job.node.guests == 0 &&
         !plan.has_demand)) {
      OrderCancel(pool, job, reason, plan);
    } else if (job.state == JobState::kRunning) {
      plan.drain.push_back({job.record.serial(), reason});
    }
  }
}

// Returns a worker that would idle unless it took over from `old`, or null.
const Job* FindSuccessor(const PoolList& pools, const Demand& demand,
                         const Job& old) {
  Needs needs = demand.needs;
  for (const Capacity& capacity : demand.other_nodes) {
    PlaceAll(needs, capacity);
  }
  const Job* best = nullptr;
  long free_cpus = 0;
  bool loads_are_current = true;
  ForEachJob(pools, [&](const Pool& pool, const Job& job) {
    if (pool.now() - job.drained_at < kDrainRetry) {
      loads_are_current = false;
      free_cpus -= job.IsMember() ? job.node.busy_cpus : 0;
      return;
    }
    if (&job == &old) {
      return;
    }
    const Capacity capacity = CapacityOf(job);
    PlaceAll(needs, capacity);
    const auto suits = [&](const Need& need) {
      return SlotsIn(capacity, need) > 0 || SlotsIn(CapacityOf(old), need) == 0;
    };
    if (job.state == JobState::kRunning && !IsExpiring(pool, job) &&
        pool.now() - job.since >= kSettleTime &&
        capacity.cpus > job.node.busy_cpus &&
        (job.node.leaves_at == 0 || job.node.leaves_at > old.node.leaves_at) &&
        std::ranges::all_of(demand.needs, suits)) {
      free_cpus += capacity.cpus - job.node.busy_cpus;
      best = best == nullptr || job.worked_at < best->worked_at ? &job : best;
    }
  });
  if (best == nullptr || free_cpus < old.node.busy_cpus) {
    return nullptr;
  }
  // Demand that stays away from an empty worker must not keep it empty.
  const bool is_shunned = loads_are_current && best->worked_at == 0 &&
                          pools[0]->now() - best->since >= 2 * kSettleTime;
  return TotalCpus(needs) == 0 || is_shunned ? best : nullptr;
}

// Begins at most one handover, because each changes the room for the next.
void PlanHandovers(const PoolList& pools, const Demand& demand,
                   std::vector<Plan>& plans) {
  for (std::size_t i = 0; i < pools.size(); ++i) {
    const Pool& pool = *pools[i];
    for (const Job& job : pool.jobs()) {
      if (job.state == JobState::kDraining &&
          (job.node.is_open || job.node.guests == 0) &&
          pool.now() - job.drained_at >= kDrainRetry) {
        plans[i].drain.push_back({job.record.serial(), job.reason});
      }
      const Job* next = IsExpiring(pool, job) && !pool.IsBeingRemoved()
                            ? FindSuccessor(pools, demand, job)
                            : nullptr;
      if (next != nullptr) {
        plans[i].drain.push_back(
            {job.record.serial(),
             fmt::format("job {} takes over", next->record.id()),
             next->record.node()});
        return;
      }
    }
  }
}

// ---- submitting -------------------------------------------------------------

// Explains why no further worker of this pool would get any of `unmet`.
std::string WhyNotNeeded(const Pool& pool, const Demand& demand,
                         const Needs& unmet, const Plan& plan) {
  for (const Job& job : pool.jobs()) {
    if (job.IsAwaited() && !plan.surplus.contains(job.record.serial())) {
      return job.record.id().empty()
                 ? "waiting for the answer to a submission"
                 : fmt::format("waiting for job {} to start{}", job.record.id(),
                               job.reason.empty() ? "" : ": " + job.reason);
    }
  }
  for (const Need& need : unmet) {
    if (need.count == 0) {
      continue;
    }
    if (need.gpus > CapacityOfNext(pool).gpus) {
      return fmt::format("tasks with --gpus {} fit no worker, which has {}",
                         need.gpus, pool.record().gpus());
    }
    if (SlotsIn(CapacityOfNext(pool), need) == 0) {
      return fmt::format(
          "work that needs {} CPUs{} fits no worker ({} CPUs, {})", need.cpus,
          need.memory == 0 ? "" : " and " + FormatSize(need.memory),
          pool.record().cpus(), FormatSize(pool.record().memory()));
    }
    return "the waiting tasks could not use the last workers (see ssirun's "
           "messages); `ssictl workers resume` tries again";
  }
  if (!demand.excluded.empty()) {
    return demand.excluded;
  }
  return plan.has_demand ? "running and queued nodes suffice for the work"
                         : "no work waits";
}

// Explains why the pool may not submit another job after `planned`; else "".
std::string WhyNotAllowed(const Pool& pool, const Demand& demand,
                          std::size_t planned) {
  const PoolRecord& record = pool.record();
  const std::size_t count = pool.jobs().size() + planned;
  const unsigned max = pool.settings().max();
  if (count >= max) {
    return fmt::format("--max {} is reached{}", max,
                       std::ranges::any_of(pool.jobs(), &Job::IsAboutToEnd)
                           ? " until the queue shows that a job is over"
                           : "");
  }
  if (pool.now() < record.backoff_until()) {
    return fmt::format(
        "the next try is in {}, because {}",
        FormatDuration(InNanos(record.backoff_until() - pool.now())),
        record.backoff_reason());
  }
  if (record.failed_starts() > 0 &&
      (planned > 0 || std::ranges::any_of(pool.jobs(), &Job::IsAwaited))) {
    return "one job is tried at a time until a worker joins again";
  }
  for (const Job& job : pool.jobs()) {
    if (job.state == JobState::kSuspended && job.node.guests == 0 &&
        pool.now() - job.since < kSettleTime) {
      return fmt::format("it may be on job {}, which has just been suspended",
                         job.record.id());
    }
    if (job.record.node().empty() && job.IsAboutToEnd() &&
        (job.started_at > 0 || job.state == JobState::kDeparted)) {
      return fmt::format("job {} has not joined, and must end first",
                         job.record.id());
    }
    if (job.worked_at == 0 && !job.record.node().empty() &&
        std::ranges::all_of(demand.needs, [&job](const Need& need) {
          return need.refused.contains(job.record.node());
        })) {
      return fmt::format("it cannot use job {}, which must end first",
                         job.record.id());
    }
  }
  if (demand.guests_exceed_home && max > 1 && count + 1 == max &&
      std::ranges::none_of(pool.jobs(),
                           std::bind_front(IsExpiring, std::cref(pool)))) {
    return "the last place under --max is kept for a successor, because the "
           "guests would not fit into this node's memory";
  }
  return "";
}

std::string DescribeShortage(const Pool& pool, const Needs& unmet) {
  const auto cpus = TotalCpus(unmet);
  const auto old = std::ranges::find_if(
      pool.jobs(), std::bind_front(IsExpiring, std::cref(pool)));
  return fmt::format("{}work needs {} more CPU{}",
                     old == pool.jobs().end()
                         ? ""
                         : "job " + old->record.id() + " ends soon, and ",
                     cpus, cpus == 1 ? "" : "s");
}

// Jobs are submitted one by one, but the pool claims the needs of them all.
void PlanSubmissions(const Pool& pool, const Demand& demand, Needs& unmet,
                     Plan& plan) {
  if (pool.record().state() != PoolRecord::ACTIVE) {
    plan.reason = pool.IsBeingRemoved() ? "waiting for its jobs to end"
                                        : pool.DescribePause();
    return;
  }
  if (Needs trial = unmet; !PlaceOnNext(pool, trial)) {
    plan.reason = WhyNotNeeded(pool, demand, unmet, plan);
    return;
  }
  const std::string obstacle = WhyNotAllowed(pool, demand, 0);
  plan.submits = obstacle.empty();
  plan.reason =
      DescribeShortage(pool, unmet) + (plan.submits ? "" : ", but " + obstacle);
  std::size_t planned = 0;
  while (WhyNotAllowed(pool, demand, planned).empty() &&
         PlaceOnNext(pool, unmet)) {
    ++planned;
  }
}

}  // namespace

std::vector<Plan> Decide(const std::vector<const Pool*>& pools, Demand demand) {
  std::ranges::sort(demand.needs, std::greater(), [](const Need& need) {
    return std::tuple(need.kind == Need::Kind::kPinnedTask, need.gpus,
                      need.cpus, need.memory);
  });
  Needs unmet = UnmetNeeds(pools, demand);
  std::vector<Plan> plans(pools.size());
  for (std::size_t i = 0; i < pools.size(); ++i) {
    plans[i].has_demand = std::ranges::any_of(
        demand.needs, [](const Need& need) { return need.count > 0; });
    if (pools[i]->IsBeingRemoved()) {
      PlanRemoval(*pools[i], plans[i]);
    } else {
      PlanAwaited(*pools[i], unmet, plans[i]);
      PlanIdle(*pools[i], demand.needs, plans[i]);
    }
  }
  for (std::size_t i = 0; i < pools.size(); ++i) {
    PlanSubmissions(*pools[i], demand, unmet, plans[i]);
  }
  PlanHandovers(pools, demand, plans);
  return plans;
}

Plan DecideAtShutdown(const Pool& pool) {
  Plan plan{.reason = "ssid is stopping", .is_urgent = true};
  for (const Job& job : pool.jobs()) {
    if (job.IsAwaited()) {
      OrderCancel(pool, job, plan.reason, plan);
    } else if (job.state == JobState::kRunning && job.node.guests == 0) {
      plan.drain.push_back({job.record.serial(), plan.reason});
    }
  }
  return plan;
}

}  // namespace ssi::workers
