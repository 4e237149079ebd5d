// Metrics of a simulated cluster: gossip cost, failure detection time, recovery
// from a partition, and makespan. Used by bench/simulate.cc and the simulation
// tests.
#ifndef SSI_BENCH_SIMULATION_FIGURES_H_
#define SSI_BENCH_SIMULATION_FIGURES_H_

#include <cstdint>

#include "simulation/jobs.h"
#include "simulation/world.h"

namespace ssi::simulation {

struct Conditions {
  std::size_t nodes = 100;
  std::uint64_t seed = 1;
  Network network;
};

struct GossipFigures {
  double bytes = 0;     // sent per node and second
  double mean_age = 0;  // in seconds, of the loads that the policy uses
  double p99_age = 0;
  std::uint64_t suspicions = 0;  // of healthy nodes
  std::uint64_t deaths = 0;
};
// Measures an idle cluster.
GossipFigures MeasureGossip(const Conditions& conditions, Nanos during);

struct CrashFigures {
  double first = 0;  // mean seconds until the first node detects the crash
  double worst = 0;  // the longest of these times
  double all = 0;    // longest time until all nodes detect it
};
// Some nodes are killed, one after the other, at most a quarter of them.
CrashFigures MeasureCrashes(const Conditions& conditions, std::size_t crashes);

// Returns the seconds until all nodes agree again after the cluster was split
// in half for `during`.
double MeasureHealing(const Conditions& conditions, Nanos during);

struct WorkFigures {
  std::size_t jobs = 0;
  double makespan = 0;  // seconds
  double bound = 0;     // no scheduler can do it in less
  double moves = 0;     // per job
};
WorkFigures MeasureWork(const Conditions& conditions, const Stream& stream);

}  // namespace ssi::simulation

#endif  // SSI_BENCH_SIMULATION_FIGURES_H_
