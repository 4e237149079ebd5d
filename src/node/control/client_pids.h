// Translates the pids in requests from another pid namespace, such as that of a
// job with checkpoints, through the NSpid line of proc_pid_status(5). Used by
// ControlServer.
#ifndef SSI_NODE_CONTROL_CLIENT_PIDS_H_
#define SSI_NODE_CONTROL_CLIENT_PIDS_H_

#include <sys/types.h>

#include <functional>

#include "proto/control.pb.h"

namespace ssi {

// Returns this namespace's number for the process or thread that `client` calls
// `pid`. If there is none, returns `pid`, which may come from `ssictl ps`.
pid_t PidFromClient(pid_t client, pid_t pid);

// Applies `translate` to each pid and tid in `request`.
void TranslatePids(wire::Request& request,
                   const std::function<pid_t(pid_t)>& translate);

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CLIENT_PIDS_H_
