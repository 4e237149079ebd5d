#ifndef SSI_NODE_MEMBERSHIP_SELF_H_
#define SSI_NODE_MEMBERSHIP_SELF_H_

#include "node/options.h"
#include "proto/control.pb.h"
#include "remote/sandbox/sandbox_kind.h"

namespace ssi {

// What this machine calls itself.
std::string HostName();
// What this node says of itself when it meets another.
wire::NodeInfo DescribeSelf(const DaemonOptions& options,
                            const std::string& address);
// Tells the log what is weak or missing. Gives the word for wire::NodeInfo.
std::string AnnounceSandbox(const Result<SandboxKind>& kind);
// Bytes that it has, as far as it may use them.
std::uint64_t MemoryTotal(const DaemonOptions& options);
// Of the machine or, where that has less left, of the own control group.
std::uint64_t MemoryFree();
// Of the last minute, of the whole machine.
double LoadAverage();

}  // namespace ssi

#endif  // SSI_NODE_MEMBERSHIP_SELF_H_
