// A node's policy flags, gossiped as a bit mask with its load. The daemon sets
// them, in part on `ssictl` commands. Balancers, jobs and the batch queue read
// them to choose nodes.
#ifndef SSI_BALANCER_SWITCHES_H_
#define SSI_BALANCER_SWITCHES_H_

#include <cstdint>
#include <string>
#include <vector>

namespace ssi::balancer {

enum Switch : std::uint16_t {
  // Reasons for refusing guests. The node accepts guests if none is set.
  kNoGuests = 1 << 0,  // by option or user command
  kFull = 1 << 1,      // guest count or guest memory is at its limit
  kOwner = 1 << 2,     // its owner needs it
  kHours = 1 << 3,     // outside the configured hours
  kLeaving = 1 << 4,
  kQuiet = 1 << 5,  // the user has disabled load reports
  // Set by the user to restrict automatic migration.
  kStay = 1 << 6,       // no process leaves this node
  kLocalStay = 1 << 7,  // no process of its own jobs leaves
  kNoBalance = 1 << 8,  // its balancer is off
  // Not shown to users: the node has jobs and needs the other nodes' loads.
  kLooks = 1 << 9,
  // Set by the user: the balancer adopts all of the user's CPU-bound programs.
  kAdopt = 1 << 10,
  // Not shown to users: guests get the same CPU share as the owner.
  kShares = 1 << 11,
  // Releases up to 0.6 use bit 12.
  // Not shown to users: the node runs direct tasks whenever it is open.
  kTakesTasks = 1 << 13,
  // Whatever computes leaves it, and it refuses the work of other nodes.
  kLoginNode = 1 << 14,
};

// Describes the first reason that is set, such as "its owner needs it". Returns
// an empty string if there is none.
std::string WhyClosed(std::uint32_t switches);

// Whether the node's own jobs migrate only on request.
constexpr bool KeepsOwnJobs(std::uint32_t switches) {
  return (switches & (kNoBalance | kStay | kLocalStay | kLeaving)) != 0;
}

// Returns the user-visible names of the set flags, such as "block" and "stay".
std::vector<std::string> NamesOf(std::uint32_t switches);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_SWITCHES_H_
