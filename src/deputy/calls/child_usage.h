// Adds the CPU time that children used on remote nodes to the results of
// forwarded wait4(2), waitid(2), getrusage(2) and times(2) calls. The home
// kernel accounts only for their stand-ins. Deputies report the exits, and
// CallServer has the results corrected.
#ifndef SSI_DEPUTY_CALLS_CHILD_USAGE_H_
#define SSI_DEPUTY_CALLS_CHILD_USAGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>

#include "base/ids.h"
#include "process/image.h"
#include "supervisor/args.h"

namespace ssi {

// Owner:   HomeContext; shared by all processes of the job.
// Threads: event loop thread only.
class ChildUsage {
 public:
  // Records that `child` has exited. `away` is its own CPU time on remote
  // nodes.
  void OnEnded(HostPid child, const CpuTime& away);
  // Adds the remote CPU time to the output in `window` of a call that `parent`
  // has just executed.
  void After(HostPid parent, const supervisor::LaidOutCall& call,
             std::int64_t result, std::span<std::byte> window);

 private:
  [[nodiscard]] CpuTime ReapedChildrenTime(HostPid parent) const;
  void Take(HostPid parent, HostPid child, std::span<std::byte> rusage,
            bool stays);

  std::map<HostPid, CpuTime> ended_;   // zombies, with reaped children
  std::map<HostPid, CpuTime> waited_;  // reaped children, by parent
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_CHILD_USAGE_H_
