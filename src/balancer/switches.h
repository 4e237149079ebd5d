// What a node says of its policy, as the bits that travel with its load.
#ifndef SSI_BALANCER_SWITCHES_H_
#define SSI_BALANCER_SWITCHES_H_

#include <cstdint>
#include <string>
#include <vector>

namespace ssi::balancer {

enum Switch : std::uint16_t {
  // Why it takes no guests just now. None of them: it does.
  kNoGuests = 1 << 0,  // its options or a person say so
  kFull = 1 << 1,      // it has as many as it may, or as much memory of theirs
  kOwner = 1 << 2,     // its owner needs it
  kHours = 1 << 3,     // not at this time of the day
  kLeaving = 1 << 4,
  kQuiet = 1 << 5,  // a person says that it does not tell its load
  // Set by a person. Balancers move away from it
  kStay = 1 << 6,       // nothing
  kLocalStay = 1 << 7,  // no process of its own jobs
  kNoBalance = 1 << 8,  // it moves no processes by itself
  // For the other nodes, not for people: it has jobs, and looks at the loads.
  kLooks = 1 << 9,
  // Set by a person: its balancer looks after all of his programs that compute.
  kAdopt = 1 << 10,
  // For the other nodes: guests get as much of its CPUs as its owner.
  kShares = 1 << 11,
  // For the other nodes: of all jobs only those of one other home are there.
  kOneHome = 1 << 12,
};

// In words, of the first that is set: "its owner needs it"; empty: none is.
std::string WhyClosed(std::uint32_t switches);

// All that are set, with the names that they have for people: "block", "stay".
std::vector<std::string> NamesOf(std::uint32_t switches);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_SWITCHES_H_
