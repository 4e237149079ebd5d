// Lower bound on the makespan of preemptive scheduling on CPUs of different
// speeds. The simulator and its tests compare the balancer with it.
#ifndef SSI_BENCH_SIMULATION_LOWER_BOUND_H_
#define SSI_BENCH_SIMULATION_LOWER_BOUND_H_

#include <vector>

#include "base/clock.h"

namespace ssi::simulation {

struct Released {
  double at = 0;    // seconds
  double work = 0;  // seconds on a CPU of speed 1
};

// Returns the time before which no scheduler can finish `jobs`, each on one CPU
// at a time, even with full foresight and free migration. The bound is tight if
// all jobs are released at the start (Horvath, Lam and Sethi, "A level
// algorithm for preemptive scheduling", 1977). With work and speeds in
// descending order and m CPUs, it is the maximum of
//   (w1 + ... + wk) / (s1 + ... + sk) for k < m, and all work / all speeds.
// Jobs released at t or later cannot finish before t plus their own bound.
double LowerBound(std::vector<double> speeds, std::vector<Released> jobs);

}  // namespace ssi::simulation

#endif  // SSI_BENCH_SIMULATION_LOWER_BOUND_H_
