// Reads from /proc what exec-time placement needs to know about a process.
#ifndef SSI_JOB_PLACEMENT_PROCESS_PROBE_H_
#define SSI_JOB_PLACEMENT_PROCESS_PROBE_H_

#include <map>
#include <optional>
#include <tuple>

#include "balancer/placement_queue.h"
#include "base/ids.h"

namespace ssi {

// Returns nullopt if the process has exited or cannot be inspected.
std::optional<balancer::HomeSample> SampleAtHome(HostPid pid);

balancer::ProgramFacts ProgramFactsOf(HostPid pid);

// Finds the processes that must be neither traced nor held, with their
// descendants:
// - users of ptrace(2), such as debuggers and the leak sanitizer;
// - FUSE servers, for which the supervisor itself may be waiting;
// - MPI ranks, which start together and share memory;
// - those under `ssirun --home`, and ssi's own.
class Exemptions {
 public:
  bool Covers(HostPid pid);

 private:
  bool CoversExecutable(HostPid pid);

  std::map<std::tuple<dev_t, ino_t, Nanos>, bool> executables_;
};

}  // namespace ssi

#endif  // SSI_JOB_PLACEMENT_PROCESS_PROBE_H_
