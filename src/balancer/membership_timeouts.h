// Periods and timeouts of the SWIM failure detector. Private to the
// implementation of Membership (membership.cc, probing.cc).
#ifndef SSI_BALANCER_MEMBERSHIP_TIMEOUTS_H_
#define SSI_BALANCER_MEMBERSHIP_TIMEOUTS_H_

#include "base/clock.h"

namespace ssi::balancer {

using namespace std::chrono_literals;

// Each node pings one member per period.
constexpr Nanos kPeriod = 1s;
// Delay before an unanswered ping is repeated, directly and through helpers.
constexpr Nanos kIndirectProbeDelay = 300ms;
constexpr std::size_t kIndirectProbes = 3;
// Time without an ack before a member is suspected.
constexpr Nanos kAckTimeout = 1s;
// Ping interval for a suspected member.
constexpr Nanos kSuspectPingInterval = 250ms;
// Time before a suspected member is declared down. A daemon that stalls for 2 s
// thus has 3 s left to answer. A killed daemon is down 5 s after the first
// ping, which comes after 1.6 s on average (SWIM, section 3) and after 10 s
// once in 20,000 cases.
constexpr Nanos kSuspicionTimeout = 4s;
// If other nodes declare a member down that seemed healthy here, this node
// pings it for this long before it agrees.
constexpr Nanos kSecondHandTimeout = 2s;

// A node whose timers fire this late was stalled itself, so missing acks say
// nothing about the other nodes.
constexpr Nanos kStallThreshold = 500ms;
// How long a node doubles its timeouts after it stalled or was suspected.
constexpr Nanos kSlowModeDuration = 10s;

// A node that went down without leaving is pinged once in this many periods, on
// average, so that a partition heals.
constexpr std::uint64_t kRetry = 8;

// Nodes whose digests differ exchange full states if no pending gossip could
// explain the difference, if too much is pending, or if the difference
// persists.
constexpr Nanos kSyncPause = 2s;
constexpr Nanos kForcedSyncInterval = 60s;
constexpr std::size_t kMaxGossipBacklog = 50;

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_MEMBERSHIP_TIMEOUTS_H_
