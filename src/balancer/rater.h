// What a process would be on a node, by the loads of all.
#ifndef SSI_BALANCER_RATER_H_
#define SSI_BALANCER_RATER_H_

#include <string>
#include <vector>

#include "balancer/policy.h"

namespace ssi::balancer {

// What a guest shares with whom, where so many threads run. Unless the node
// shares evenly its owner's go first, but for a tenth
// (remote/sandbox/cpu_share.h).
struct Room {
  double cpus = 1;
  double threads = 0;
};
Room RoomForGuests(const NodeView& node, double threads);

// Owner:   one decision, which keeps what it is given.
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
  // It has less memory left than it should, or will have soon by the growth of
  // this process.
  [[nodiscard]] bool Crowded(const ProcessView& process,
                             const NodeView& node) const;
  // That it would have there; 1: a standard CPU of its own.
  [[nodiscard]] double Speed(const ProcessView& process,
                             const NodeView& node) const;
  // What would keep it from computing there, in words; empty: next to nothing.
  [[nodiscard]] std::string Obstacle(const ProcessView& process,
                                      const NodeView& node) const;

 private:
  // Seconds on the way for each second that it computes there.
  struct Link {
    double calls = 0;
    double bytes = 0;
    double returns = 0;
    [[nodiscard]] double Sum() const { return calls + bytes + returns; }
  };
  [[nodiscard]] Link WayOf(const ProcessView& process,
                          const NodeView& node) const;
  [[nodiscard]] double Cost(const ProcessView& process,
                            const NodeView& node) const;
  [[nodiscard]] double Growth(const ProcessView& process) const;
  [[nodiscard]] std::string WhyNot(const ProcessView& process,
                                   const NodeView& node) const;

  const std::vector<NodeView>& nodes_;
  const std::string& home_;
  const Settings& settings_;
  double even_load_ = 1;  // of each node, if all were alike
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_RATER_H_
