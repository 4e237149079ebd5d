#include "tasks/submitted/runner/time_limits.h"

#include <algorithm>

#include "tasks/submitted/job_changes.h"

namespace ssi::queue {

namespace {

// 0 is no limit.
unsigned LongerLimit(unsigned one, unsigned other) {
  return one == 0 || other == 0 ? 0 : std::max(one, other);
}

}  // namespace

void FollowUpdate(const Job& job, TimeLimits& limits) {
  if (limits.revision() != job.revision() && HasUpdatedTime(job)) {
    limits.set_was_changed(false);
    if (std::ranges::contains(job.updated(), "time")) {
      limits.set_total(job.time());
    }
  }
  limits.set_revision(job.revision());
}

void FollowTimeLimit(const Job& job, const LimitFacts& facts,
                     TimeLimits& limits) {
  const unsigned shown = facts.shown.time_limit;
  const bool is_new_job = limits.slurm_job() != facts.slurm_job;
  const unsigned expected = !is_new_job      ? limits.allocation()
                            : job.has_time() ? job.slurm().allocation()
                                             : shown;
  const bool is_cut_by_backfill =
      facts.shown.time_min > 0 && LongerLimit(shown, expected) == expected;
  const bool is_changed = shown != expected && !is_cut_by_backfill;
  if (limits.slurm_job().empty()) {
    limits.set_total(job.has_time() ? LongerLimit(job.time(), shown) : shown);
  } else if (is_changed) {
    const unsigned end = shown == 0 ? 0 : facts.used + shown;
    // A new job's limit may have been cut by a filter of the site.
    const bool is_total =
        !is_new_job &&
        (!job.has_time() || job.time() == job.slurm().allocation());
    limits.set_total(is_total ? end : LongerLimit(limits.total(), end));
  }
  limits.set_was_changed(limits.was_changed() || is_changed);
  FollowUpdate(job, limits);
  limits.set_slurm_job(facts.slurm_job);
  limits.set_allocation(shown);
}

// The controller pings a node three times within its timeout.
Nanos TimeToMissNode(Nanos length, Nanos node_timeout) {
  constexpr int kLengthPerMargin = 25;
  const Nanos margin = node_timeout * 3 / 2;
  return margin < length / kLengthPerMargin ? margin : Nanos(0);
}

}  // namespace ssi::queue
