// Describes the local node: name, kernel, CPUs, memory and sandbox, from
// uname(2), /proc and cgroups. The daemon advertises this to other nodes;
// ssictl uses parts of it too.
#ifndef SSI_NODE_MEMBERSHIP_SELF_H_
#define SSI_NODE_MEMBERSHIP_SELF_H_

#include "node/options.h"
#include "proto/control.pb.h"
#include "remote/sandbox/sandbox_kind.h"

namespace ssi {

// Returns the information that this node sends to its peers.
wire::NodeInfo DescribeSelf(const DaemonOptions& options,
                            const std::string& address);
// Logs a weak or missing sandbox. Returns its name for wire::NodeInfo.
std::string AnnounceSandbox(const Result<SandboxKind>& kind);
// Returns the bytes of memory that this node may use.
std::uint64_t MemoryTotal(const DaemonOptions& options);
// Returns the available memory of the machine or this cgroup, whichever is
// less.
std::uint64_t MemoryFree();
// Returns the machine's one-minute load average.
double LoadAverage();

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_SELF_H_
