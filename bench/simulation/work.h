// Runs a job stream on a simulated cluster (world.h) under the daemon's real
// balancing policy. Used by MeasureWork() in figures.cc.
#ifndef SSI_BENCH_SIMULATION_WORK_H_
#define SSI_BENCH_SIMULATION_WORK_H_

#include <cstdint>
#include <vector>

#include "balancer/arrivals.h"
#include "balancer/departures.h"
#include "balancer/policy.h"
#include "simulation/jobs.h"
#include "simulation/world.h"

namespace ssi::simulation {

// Each home node places its own processes, using the loads that it has learned
// by gossip. A migrating process is stopped while its memory is sent. The world
// must not run after this object is destroyed.
class Work {
 public:
  using Index = World::Index;

  Work(World& world, const std::vector<Machine>& machines,
       std::vector<Job> jobs, std::uint64_t seed);

  // Runs until the last job has finished, at most for `limit`.
  void Run(Nanos limit);

  [[nodiscard]] bool done() const { return ended_ == jobs_.size(); }
  // From the start of the stream to the end of the last job.
  [[nodiscard]] double makespan() const { return makespan_; }
  [[nodiscard]] std::uint64_t moves() const { return moves_; }

 private:
  struct Process {
    std::size_t job = 0;
    Index where = 0;
    double left = 0;  // seconds on a standard CPU
    double used = 0;  // CPU time
    Nanos came{};     // arrival time; 0 if it started there
    Nanos frozen{};   // end of its memory transfer
  };
  struct Node {
    Machine machine;
    double runnable = 0;                // averaged like the daemon's load meter
    std::vector<std::size_t> guests{};  // all processes that run here
    std::vector<std::size_t> own{};     // processes whose home it is
    std::uint64_t memory = 0;           // of its guests
    balancer::Departures departures{};
    balancer::Arrivals arrivals{};
    Nanos busy{};  // end of its current migration
  };

  void Step(Nanos passed);
  void StartJobs();
  void Compute(Node& node, Nanos passed);
  void Look(Index home);
  void Decide(Index home);
  [[nodiscard]] balancer::Load LoadOf(Index node) const;
  std::vector<balancer::NodeView> ViewNodes(Index home);
  [[nodiscard]] std::vector<balancer::ProcessView> ViewProcesses(Index home);
  void Move(Index home, const balancer::Choice& choice,
            const balancer::ProcessView& process);

  World& world_;
  std::vector<Node> nodes_;
  std::vector<Job> jobs_;
  std::vector<Process> processes_;  // by job
  std::size_t started_ = 0;
  std::size_t ended_ = 0;
  Nanos begin_{};
  double makespan_ = 0;
  std::uint64_t moves_ = 0;
  std::mt19937_64 random_;
};

}  // namespace ssi::simulation

#endif  // SSI_BENCH_SIMULATION_WORK_H_
