#include "node/balancing/job_hints.h"

#include <algorithm>

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Of CPU time; then what a process does counts, not what was said of it.
constexpr Nanos kMeasured = 2s;
// What is said to be CPU-bound is worth moving as if it had computed for this
// long.
constexpr Nanos kLongRunning = 10s;
// Calls for each second of CPU time, with which nothing is worth moving.
constexpr double kAllCalls = 1e6;

}  // namespace

// A shell that waits for the program needs nothing for it.
std::uint64_t NeedOf(const wire::RegisterJob& job, double work) {
  constexpr double kComputes = 0.1;
  return work >= kComputes ? job.memory() : 0;
}

void ApplyHints(const wire::RegisterJob& job, balancer::ProcessView& process) {
  process.near.assign(job.near().begin(), job.near().end());
  process.need = NeedOf(job, process.work);
  if (process.used >= kMeasured) {
    return;
  }
  if (job.bound() == "cpu") {
    process.used = kLongRunning;
    process.home_calls = 0;
    process.home_bytes = 0;
  } else if (job.bound() == "io") {
    process.home_calls = kAllCalls;
  }
}

}  // namespace ssi
