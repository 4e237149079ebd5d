// One-line descriptions of a worker pool and of its batch jobs. Shared by
// ssictl and ssimon.
#ifndef SSI_PROTO_POOL_TEXT_H_
#define SSI_PROTO_POOL_TEXT_H_

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text_format.h"
#include "proto/control.pb.h"
#include "proto/states.h"

namespace ssi::proto {

// "pool short: 2 running, 1 queued, at most 8; 12.5 CPU hours, 96 % used; the
// workers suffice"
inline std::string PoolSummary(const wire::WorkerPool& pool) {
  std::string jobs;
  using enum WorkerState;
  for (const WorkerState state :
       {kRunning, kStarting, kQueued, kSubmitting, kSuspended, kEnding}) {
    if (const auto count = std::ranges::count(pool.workers(), state,
                                              GetState<wire::WorkerJob>);
        count > 0) {
      jobs += fmt::format("{} {}, ", count, StateName<wire::WorkerJob>(state));
    }
  }
  std::string text = fmt::format(
      "pool {}{}: {}at most {}; {:.1f} CPU hours", pool.name(),
      GetState(pool) == PoolState::kActive ? "" : " (" + pool.state() + ")",
      jobs.empty() ? "no workers, " : jobs, pool.max(), pool.cpu_hours());
  if (pool.cpu_hours() > 0) {
    text += fmt::format(", {:.0f} % used",
                        100 * pool.used_cpu_hours() / pool.cpu_hours());
  }
  return pool.reason().empty() ? text : text + "; " + pool.reason();
}

// "job 812: running on c07-812, 32 CPUs, 30 guests, 3h12m left", or
// "job 813: queued (Priority)"
inline std::string WorkerSummary(const wire::WorkerJob& worker) {
  std::string text = fmt::format(
      "job {}: {}", worker.job().empty() ? "?" : worker.job(), worker.state());
  if (!worker.node().empty()) {
    text += fmt::format(" on {}, {} CPU{}, {} guest{}", worker.node(),
                        worker.cpus(), worker.cpus() == 1 ? "" : "s",
                        worker.guests(), worker.guests() == 1 ? "" : "s");
  }
  if (worker.time_left() > 0) {
    text += ", " + FormatDuration(InNanos(worker.time_left())) + " left";
  }
  return worker.reason().empty() ? text : text + " (" + worker.reason() + ")";
}

}  // namespace ssi::proto

#endif  // SSI_PROTO_POOL_TEXT_H_
