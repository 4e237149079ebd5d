// Empties a worker without losing work, and then has it leave. Used by Pools
// for handovers, idle workers and `ssictl workers remove`.
#ifndef SSI_NODE_POOLS_DRAIN_H_
#define SSI_NODE_POOLS_DRAIN_H_

#include <functional>
#include <string>

#include "proto/control.pb.h"

namespace ssi {

// Handles a request as if it had come through the control socket.
using AskSelf = std::function<void(const wire::Request&,
                                   std::function<void(wire::Response)>)>;

// A direct task that cannot be saved runs on, and keeps the worker. After a
// failure the worker stays, and the policy repeats the order. `successor` may
// be empty.
void DrainWorker(const AskSelf& ask, const std::string& node,
                 const std::string& successor);

}  // namespace ssi

#endif  // SSI_NODE_POOLS_DRAIN_H_
