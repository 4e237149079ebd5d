// Random machines and job streams: the workload of the cluster simulator. Used
// by work.h and figures.h.
#ifndef SSI_BENCH_SIMULATION_JOBS_H_
#define SSI_BENCH_SIMULATION_JOBS_H_

#include <cstdint>
#include <random>
#include <vector>

#include "base/clock.h"
#include "simulation/lower_bound.h"

namespace ssi::simulation {

// The hardware of a virtual node.
struct Machine {
  int cpus = 1;
  double speed = 1;  // of each CPU
};

// A single-threaded, CPU-bound process.
struct Job {
  Nanos start{};  // after the beginning of the stream
  std::size_t home = 0;
  double work = 0;  // seconds on a CPU of speed 1
  std::uint64_t memory = 0;
};

// 1 to 4 CPUs, of half to twice the standard speed.
std::vector<Machine> RandomMachines(std::size_t count, std::mt19937_64& random);

struct Stream {
  double seconds = 60;  // the total work keeps all CPUs busy this long
  double longest = 15;  // job, in seconds on a CPU of speed 1
  double homes = 0.5;   // fraction of the nodes on which jobs start
};

// Jobs arrive in the first third of the time. Half of the jobs that have run
// for t run for another t (Harchol-Balter and Downey, 1997). Lengths range from
// a twelfth of `longest` to `longest`.
std::vector<Job> RandomJobs(const std::vector<Machine>& machines,
                            const Stream& stream, std::mt19937_64& random);

double LowerBound(const std::vector<Machine>& machines,
                  const std::vector<Job>& jobs);

}  // namespace ssi::simulation

#endif  // SSI_BENCH_SIMULATION_JOBS_H_
