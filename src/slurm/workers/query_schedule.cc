#include "slurm/workers/query_schedule.h"

#include <algorithm>

namespace ssi::workers {

namespace {

// Slurm forgets how a job ended after 300 s (MinJobAge).
constexpr double kRoutineInterval = 180;
// A job on a free node joins within this time, and needs no query.
constexpr double kQuickStart = 10;
// How long an ended job waits for others that end with it.
constexpr double kGatherLimit = 10;

// Returns when a query could find the job gone; 0 if that is not foreseeable.
double ExpectedEnd(const Pool& pool, const Job& job) {
  using enum Job::State;
  switch (job.state) {
    case kRunning:
      return job.node.leaves_at == 0
                 ? 0
                 : std::max(job.node.leaves_at, pool.now() + 1);
    case kDraining:
    case kLeaving:
      return pool.now() - job.since < kQueryInterval ? pool.now() + 1 : 0;
    case kDeparted:
    case kCancelled:
      return job.since + pool.epilog_seconds();
    default:
      return 0;
  }
}

}  // namespace

bool IsQueryDue(const Pool& pool) {
  const double now = pool.now();
  const double last = pool.record().queried_at();
  if (pool.jobs().empty() || now - last < kQueryInterval) {
    return false;
  }
  double first_end = now + kQueryInterval;
  double next_end = first_end;  // of those in the future
  bool wants_news = false;
  for (const Job& job : pool.jobs()) {
    const double unseen =
        now - std::max({last, job.confirmed_at, job.record.submitted_at()});
    if (unseen > kRoutineInterval + kQueryInterval + kGatherLimit ||
        job.state == Job::State::kSuspended ||
        job.state == Job::State::kRejoining) {
      return true;
    }
    wants_news = wants_news ||
                 unseen >= (job.IsAwaited() ? kQuickStart : kRoutineInterval);
    if (const double end = ExpectedEnd(pool, job); end > 0) {
      first_end = std::min(first_end, end);
      next_end = end > now ? std::min(next_end, end) : next_end;
    }
  }
  return first_end <= now ? next_end > first_end + kGatherLimit
                          : wants_news && first_end >= now + kQueryInterval;
}

}  // namespace ssi::workers
