// Cost model of the link between a home node and a remote node: syscall
// forwarding latency, migration time and bandwidth. Used by the balancing
// policy and by `ssirun --explain`; the daemon supplies the measurements.
#ifndef SSI_BALANCER_COSTS_H_
#define SSI_BALANCER_COSTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/round_trip.h"

namespace ssi::balancer {

// The costs of one link. The defaults, used until there are measurements, are
// those of two idle nodes on a fast network.
struct Costs {
  // Overhead of a syscall that is forwarded home.
  Nanos call = std::chrono::microseconds(80);
  // Overhead of a syscall that is answered on the remote node.
  Nanos answer = std::chrono::microseconds(5);
  // Fixed cost of a migration, excluding the memory transfer.
  Nanos move = std::chrono::milliseconds(30);
  double bytes_per_second = 500e6;

  [[nodiscard]] Nanos TransferTime(std::uint64_t bytes) const {
    return InNanos(static_cast<double>(bytes) / bytes_per_second);
  }
  [[nodiscard]] Nanos MigrationTime(std::uint64_t bytes) const {
    return move + TransferTime(bytes);
  }
};

// Measured costs of the links from this node to the others. The sources are
// continual pings, a bandwidth probe before a large migration, and completed
// migrations.
//
// Together with the call rates (call_rates.h), these let the policy bring back
// processes that wait for home.
//
// Owner:   the daemon.
// Threads: none of its own; a plain value.
class LinkCostTable {
 public:
  // Records that `node` answered a ping within `time`.
  void AddRoundTrip(const std::string& node, Nanos time, Nanos now) {
    links_[node].round_trip.Add(time, now);
  }
  // Records the measured bandwidth to `node`.
  void SetCapacity(const std::string& node, double bytes_per_second) {
    links_[node].capacity = bytes_per_second;
  }
  // Records a migration to or from `node`.
  void AddMove(const std::string& node, Nanos time, std::uint64_t bytes);

  [[nodiscard]] RoundTrip FindRoundTrip(const std::string& node) const;
  [[nodiscard]] Costs Of(const std::string& node) const;

 private:
  struct Link {
    RoundTrip round_trip;
    std::optional<double> move;              // seconds
    std::optional<double> bytes_per_second;  // seen in migrations
    std::optional<double> capacity;
  };

  std::map<std::string, Link> links_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_COSTS_H_
