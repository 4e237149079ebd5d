#ifndef SSI_NODE_MEMBERSHIP_WAY_METER_H_
#define SSI_NODE_MEMBERSHIP_WAY_METER_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "balancer/costs.h"
#include "base/clock.h"
#include "proto/control.pb.h"

namespace ssi {

// Finds out how long a question to each other node takes, with its answer: one
// after the other, those that it has never asked first.
//
// Owner:   Balancing.
// Threads: the loop's.
class WayMeter {
 public:
  struct Hooks {
    // All nodes, this one first.
    std::function<wire::NodesResponse()> nodes;
    // A question to another node's daemon, and `answered` when that has; not at
    // all where it does not.
    std::function<void(const std::string& node, std::function<void()> answered)>
        greet;
  };

  // What it finds goes into `costs`.
  WayMeter(const Clock& clock, balancer::CostBook& costs, Hooks hooks)
      : clock_(clock), costs_(costs), hooks_(std::move(hooks)) {}

  // To be called all the time. `needed`: something is decided by it now;
  // otherwise now and then is enough.
  void Look(bool needed);

 private:
  // The node that was asked the longest ago; empty: there is no other.
  [[nodiscard]] std::string Next() const;
  void Ask(const std::string& node, bool counts);

  const Clock& clock_;
  balancer::CostBook& costs_;
  Hooks hooks_;
  std::map<std::string, Nanos> asked_;  // answered or not
  std::optional<Nanos> waits_since_;    // for an answer
  std::optional<Nanos> knew_all_;       // no other node was left to be asked
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_WAY_METER_H_
