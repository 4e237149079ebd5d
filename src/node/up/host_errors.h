// Turns the failures of ssh and of the node script into messages for the user.
// Used by cluster_up.cc, cluster_down.cc and slurm_up.cc.
#ifndef SSI_NODE_UP_HOST_ERRORS_H_
#define SSI_NODE_UP_HOST_ERRORS_H_

#include <string>

#include "node/up/host_session.h"

namespace ssi::up {

// Returns the cause of a host's failure and how to fix it.
std::string ExplainFailure(const Outcome& outcome);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_HOST_ERRORS_H_
