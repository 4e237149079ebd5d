#include "node/balancing/job_hints.h"

#include <algorithm>

namespace ssi {

namespace {

using namespace std::chrono_literals;

// CPU time after which measurements override the hints.
constexpr Nanos kMeasured = 2s;
// A job declared CPU-bound is treated as if it had already run this long.
constexpr Nanos kLongRunning = 10s;
// A syscall rate, per CPU second, at which no migration pays off.
constexpr double kAllCalls = 1e6;

}  // namespace

// The requirement does not apply to a shell that merely waits for the program.
std::uint64_t DeclaredMemory(const wire::RegisterJob& job, double work) {
  constexpr double kComputes = 0.1;
  return work >= kComputes ? job.memory() : 0;
}

void ApplyHints(const wire::RegisterJob& job, balancer::ProcessView& process) {
  process.near.assign(job.near().begin(), job.near().end());
  process.need = DeclaredMemory(job, process.work);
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
