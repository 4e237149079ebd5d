// Node ids, states and events of the cluster membership protocol
// (membership.h). These are plain values; node/membership/gossip_wire.h encodes
// them.
#ifndef SSI_BALANCER_EVENTS_H_
#define SSI_BALANCER_EVENTS_H_

#include <compare>
#include <cstdint>
#include <string_view>

#include "base/clock.h"

namespace ssi::balancer {

// A hash of a node's name, so that tables of thousands of nodes need no
// strings.
enum class NodeId : std::uint64_t {};
constexpr std::uint64_t Raw(NodeId id) {
  return static_cast<std::uint64_t>(id);
}
NodeId IdOf(std::string_view name);

// Hash combiner. Digests are sums of these hashes and thus independent of
// order.
constexpr std::uint64_t Mix(std::uint64_t seed, std::uint64_t value) {
  // The finalizer of SplitMix64 (Steele, Lea and Flood, 2014).
  value = (value ^ seed) + 0x9e3779b97f4a7c15;
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

// Orders the reports about a node: the later version wins. Only the node itself
// creates new versions.
struct Version {
  std::uint64_t incarnation = 0;  // start time of its ssid, ns since 1970
  std::uint32_t round = 0;        // number of announcements since then
  friend auto operator<=>(const Version&, const Version&) = default;
};

enum class State : std::uint8_t {
  kNeverUp,  // only its address is known; never in an event
  kComingUp,
  kUp,
  kLeaving,  // its guests are migrating home
  kDown,
};

enum class Reason : std::uint8_t {
  kStarted,    // coming-up
  kReady,      // up
  kReturned,   // up again after being declared down
  kAsked,      // leaving
  kLeft,       // down
  kNoAnswer,   // down
  kSuspected,  // up or leaving, but unresponsive; not shown to users
  kRefuted,    // the node's reply to kSuspected; not shown to users
};

// "Node N is in this state." An event is identified by node, version and state.
// If several nodes observe it independently, all nodes keep the report with the
// lowest `order` and `by`.
struct Event {
  NodeId node{};
  Version version;
  State state = State::kComingUp;
  Reason reason = Reason::kStarted;
  NodeId by{};              // the first reporter
  std::uint64_t order = 0;  // Lamport timestamp at `by`
  Nanos at{};               // CLOCK_REALTIME of `by`
  friend bool operator==(const Event&, const Event&) = default;
};

// Returns whether the event is shown to users and kept in the history.
constexpr bool IsUserVisible(Reason reason) {
  return reason != Reason::kSuspected && reason != Reason::kRefuted;
}
// Returns whether the encoder must add the node's name and address, because the
// receiver may not know the node. Other events about an unknown node are
// dropped.
constexpr bool Introduces(Reason reason) {
  return reason == Reason::kStarted || reason == Reason::kReady ||
         reason == Reason::kReturned;
}

const char* NameOf(State state);    // "coming-up"
const char* NameOf(Reason reason);  // "does not answer"

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_EVENTS_H_
