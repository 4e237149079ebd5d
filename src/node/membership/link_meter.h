// Measures the round-trip time to each other node and, before a large
// migration, the bandwidth, by timing requests between daemons. Balancing runs
// it to fill its balancer::LinkCostTable.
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

// Nodes are pinged one at a time, new nodes first.
//
// Owner:   Balancing.
// Threads: event loop thread only.
class LinkMeter {
 public:
  // Sends a request with `probe_payload` bytes to a node's daemon. Calls
  // `answered` on a response, and never on failure.
  using SendPing =
      std::function<void(const std::string& node, std::size_t probe_payload,
                         std::function<void()> answered)>;
  struct Hooks {
    // All nodes, this one first.
    std::function<wire::NodesResponse()> nodes;
    SendPing send_ping;
  };

  // Stores the measurements in `costs`.
  LinkMeter(const Clock& clock, balancer::LinkCostTable& costs, Hooks hooks)
      : clock_(clock), costs_(costs), hooks_(std::move(hooks)) {}

  // Call periodically. Pings are more frequent if `needed`, that is, while
  // decisions depend on them.
  void Look(bool needed);
  // Returns whether the bandwidth to `node` was measured recently. If not,
  // starts a probe, which takes some tens of milliseconds.
  bool KnowsCapacity(const std::string& node);

 private:
  // A bandwidth probe. The payload doubles until it takes long enough to
  // measure.
  struct BandwidthProbe {
    std::string node;
    std::size_t bytes = 0;
    Nanos sent{};
  };
  void SendBandwidthProbe(const std::string& node, std::size_t bytes);
  void OnProbeAnswered();
  void FinishProbe();
  // Returns the node pinged least recently; empty if there is no other node.
  [[nodiscard]] std::string Next() const;
  void Ask(const std::string& node, bool counts);

  const Clock& clock_;
  balancer::LinkCostTable& costs_;
  Hooks hooks_;
  std::map<std::string, Nanos> asked_;  // last ping, answered or not
  std::optional<Nanos> waits_since_;    // send time of the pending ping
  std::optional<Nanos> knew_all_;       // last time no new node was left
  std::optional<BandwidthProbe> probe_;
  std::map<std::string, Nanos> probed_at_;
};

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_LINK_METER_H_
