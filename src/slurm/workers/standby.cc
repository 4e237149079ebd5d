#include "slurm/workers/standby.h"

#include <algorithm>
#include <ranges>

namespace ssi::workers {

namespace {

bool WillLast(const Job& job) {
  return !job.record.id().empty() &&
         (job.IsAwaited() || job.state == Job::State::kRunning ||
          job.state == Job::State::kSuspended);
}

}  // namespace

bool IsStandby(const Pool& pool, const Job& job) {
  return job.IsAwaited() && !job.record.after().empty() &&
         std::ranges::any_of(pool.jobs(), [&job](const Job& other) {
           return other.record.id() == job.record.after() &&
                  (WillLast(other) || other.state == Job::State::kRejoining);
         });
}

bool LacksStandby(const Pool& pool) {
  return pool.serves_queue() && pool.settings().max() > 1 &&
         std::ranges::none_of(pool.jobs(),
                              std::bind_front(IsStandby, std::cref(pool)));
}

void PlanStandby(const Pool& pool, Plan& plan) {
  const PoolRecord& record = pool.record();
  if (!LacksStandby(pool) || !plan.has_demand ||
      record.state() != PoolRecord::ACTIVE || record.failed_starts() > 0 ||
      pool.now() < record.backoff_until() ||
      pool.jobs().size() >= pool.settings().max()) {
    return;
  }
  for (const Job& job : pool.jobs() | std::views::reverse) {
    if (WillLast(job) && !plan.surplus.contains(job.record.serial())) {
      plan.submits = true;
      plan.after = job.record.id();
      plan.reason =
          fmt::format("a job stands by for the end of job {}", plan.after);
      return;
    }
  }
}

}  // namespace ssi::workers
