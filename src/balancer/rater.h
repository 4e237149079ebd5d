// Rates a node for a process: marginal cost, expected speed and eligibility,
// given the loads of all nodes. The policy (policy.cc) decides by these
// ratings.
#ifndef SSI_BALANCER_RATER_H_
#define SSI_BALANCER_RATER_H_

#include <string>
#include <vector>

#include "balancer/policy.h"

namespace ssi::balancer {

// The CPUs available to guests and the threads that compete for them. Unless
// the node shares evenly, the owner's threads have priority on all but a tenth
// of the capacity (remote/sandbox/cpu_share.h).
struct Room {
  double cpus = 1;
  double threads = 0;
};
Room GuestCapacity(const NodeView& node, double threads);

// Whether `work` more threads, or as many as it has CPUs, fit on the node.
bool HasFreeCpus(const NodeView& node, double work);

// Returns why the process may not migrate to `node` even if its memory fits
// there; empty if it may.
std::string WhyClosedTo(const ProcessView& process, const NodeView& node,
                        const std::string& home);

// Owner:   one decision; the constructor's arguments must outlive it.
// Threads: none of its own; a plain value.
class Rater {
 public:
  Rater(const std::vector<NodeView>& nodes, const std::string& home,
        const Settings& settings);

  [[nodiscard]] Candidate Rate(const ProcessView& process,
                               const NodeView& node) const {
    return {node.name, Cost(process, node), Speed(process, node),
            node.name == process.where ? "" : WhyNot(process, node)};
  }
  // Returns whether the node is short of memory, or soon will be as this
  // process grows.
  [[nodiscard]] bool IsShortOfMemory(const ProcessView& process,
                                     const NodeView& node) const;
  // Returns the expected speed on `node`; 1 is a dedicated reference CPU.
  [[nodiscard]] double Speed(const ProcessView& process,
                             const NodeView& node) const;
  // Seconds of waiting for other nodes per second of CPU time on `node`.
  [[nodiscard]] double Overhead(const ProcessView& process,
                                const NodeView& node) const {
    return LinkOverhead(process, node).Sum();
  }
  // Describes the main overhead of running on `node`; empty if it is
  // negligible.
  [[nodiscard]] std::string Obstacle(const ProcessView& process,
                                     const NodeView& node) const;

 private:
  // Seconds of link overhead per second of CPU time on the node.
  struct Link {
    double calls = 0;
    double bytes = 0;
    double returns = 0;
    double data = 0;  // under `ssictl mount`
    [[nodiscard]] double Sum() const { return calls + bytes + returns + data; }
  };
  [[nodiscard]] Link LinkOverhead(const ProcessView& process,
                                  const NodeView& node) const;
  [[nodiscard]] double Cost(const ProcessView& process,
                            const NodeView& node) const;
  [[nodiscard]] double Growth(const ProcessView& process) const;
  [[nodiscard]] std::string WhyNot(const ProcessView& process,
                                   const NodeView& node) const;

  const std::vector<NodeView>& nodes_;
  const std::string& home_;
  const Settings& settings_;
  double even_load_ = 1;  // load per node if evenly spread
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_RATER_H_
