#ifndef SSI_NODE_MEMBERSHIP_LINK_METER_H_
#define SSI_NODE_MEMBERSHIP_LINK_METER_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "balancer/costs.h"
#include "base/clock.h"
#include "proto/control.pb.h"

namespace ssi {

// Finds out how long a question to each other node takes, with its answer: one
// after the other, those that it has never asked first. And, where much is to
// be sent, how many bytes a second the link carries.
//
// Owner:   Balancing.
// Threads: the loop's.
class LinkMeter {
 public:
  // A question with so many bytes to another node's daemon, and `answered` when
  // that has; not at all where it does not.
  using Greet = std::function<void(const std::string& node, std::size_t probe_payload,
                                   std::function<void()> answered)>;
  struct Hooks {
    // All nodes, this one first.
    std::function<wire::NodesResponse()> nodes;
    Greet greet;
  };

  // What it finds goes into `costs`.
  LinkMeter(const Clock& clock, balancer::CostBook& costs, Hooks hooks)
      : clock_(clock), costs_(costs), hooks_(std::move(hooks)) {}

  // To be called all the time. `needed`: something is decided by it now;
  // otherwise now and then is enough.
  void Look(bool needed);
  // Whether what the link to `node` carries was measured lately. If not it is
  // now, which takes some hundredths of a second.
  bool KnowsCapacity(const std::string& node);

 private:
  // Ballast, twice as much each time, until that takes long enough to tell.
  struct Weighing {
    std::string node;
    std::size_t bytes = 0;
    Nanos sent{};
  };
  void Weigh(const std::string& node, std::size_t bytes);
  void OnWeighed();
  void EndWeighing();
  // The node that was asked the longest ago; empty: there is no other.
  [[nodiscard]] std::string Next() const;
  void Ask(const std::string& node, bool counts);

  const Clock& clock_;
  balancer::CostBook& costs_;
  Hooks hooks_;
  std::map<std::string, Nanos> asked_;  // answered or not
  std::optional<Nanos> waits_since_;    // for an answer
  std::optional<Nanos> knew_all_;       // no other node was left to be asked
  std::optional<Weighing> weighing_;
  std::map<std::string, Nanos> weighed_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_LINK_METER_H_
