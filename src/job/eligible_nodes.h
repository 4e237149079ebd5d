// Explains, for each other node, why it would not accept a process: down,
// closed, short of memory, or refused last time. JobRequests uses this for
// `ssictl why`.
#ifndef SSI_JOB_ELIGIBLE_NODES_H_
#define SSI_JOB_ELIGIBLE_NODES_H_

#include <cstdint>
#include <string>

#include "deputy/history.h"
#include "proto/control.pb.h"

namespace ssi {

// The facts about a process that decide whether a node accepts it.
struct MigrationCandidate {
  const History& history;
  std::uint64_t memory = 0;
  // Memory size at the last migration attempt. A refusal from then still
  // applies unless the process has shrunk noticeably.
  std::uint64_t memory_at_last_attempt = 0;
};

// Adds to `why` each node except home (the first of `nodes`), with any known
// obstacle.
void AddNodeEligibility(const wire::NodesResponse& nodes,
                        const MigrationCandidate& process,
                        wire::WhyResponse& why);

// Returns the obstacles of all nodes; empty if any node is eligible.
std::string WhyNoEligibleNode(const wire::WhyResponse& why);

}  // namespace ssi

#endif  // SSI_JOB_ELIGIBLE_NODES_H_
