// What it costs a process not to be at home.
#ifndef SSI_BALANCER_COSTS_H_
#define SSI_BALANCER_COSTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/round_trip.h"

namespace ssi::balancer {

// Of the way between home and another node, as the balancer decides by and
// `ssirun --explain` estimates with. The values here are those of two idle
// nodes on a quick network, until something was measured.
struct Costs {
  // A call that home is asked for, beyond the work of the call.
  Nanos call = std::chrono::microseconds(80);
  // One that is answered where the process computes.
  Nanos answer = std::chrono::microseconds(5);
  // A move of next to nothing. Its bytes come on top.
  Nanos move = std::chrono::milliseconds(30);
  double bytes_per_second = 500e6;

  [[nodiscard]] Nanos SendingOf(std::uint64_t bytes) const {
    return InNanos(static_cast<double>(bytes) / bytes_per_second);
  }
  [[nodiscard]] Nanos MoveOf(std::uint64_t bytes) const {
    return move + SendingOf(bytes);
  }
};

// What a node has found out of the ways to the others: by questions that they
// answer at once, all the time, by ballast before a large move, and by the
// moves that there were.
//
// With what a program asks of home, which is seen away and inferred at home
// (call_rates.h), that brings back what waits for home.
//
// Owner:   the daemon, for the ways from its node.
// Threads: none of its own; a plain value.
class CostBook {
 public:
  // `node` has answered a question within `time`.
  void AddRoundTrip(const std::string& node, Nanos time, Nanos now) {
    links_[node].round_trip.Add(time, now);
  }
  // The link to it carries so much.
  void SetCapacity(const std::string& node, double bytes_per_second) {
    links_[node].capacity = bytes_per_second;
  }
  // A process went there or came from there.
  void AddMove(const std::string& node, Nanos time, std::uint64_t bytes);

  [[nodiscard]] RoundTrip FindRoundTrip(const std::string& node) const;
  [[nodiscard]] Costs Of(const std::string& node) const;

 private:
  struct Link {
    RoundTrip round_trip;
    std::optional<double> move;              // seconds
    std::optional<double> bytes_per_second;  // of moves
    std::optional<double> capacity;
  };

  std::map<std::string, Link> links_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_COSTS_H_
