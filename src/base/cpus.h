// CPU affinity helpers around sched_getaffinity(2) and sched_setaffinity(2).
// Used by the daemon and the supervisors to count CPUs and to pin processes.
#ifndef SSI_BASE_CPUS_H_
#define SSI_BASE_CPUS_H_

#include <sys/types.h>

#include <span>
#include <vector>

namespace ssi {

// Returns the CPUs that `pid` may run on; pid 0 is the calling thread. Empty if
// the process does not exist.
std::vector<unsigned> CpusOf(pid_t pid);
inline std::vector<unsigned> AllowedCpus() {
  return CpusOf(0);
}
void SetCpus(pid_t pid, std::span<const unsigned> cpus);
// Intersects the affinity of `pid` with `cpus`, for a node that owns only some
// of the machine's CPUs. No-op if the intersection is empty.
void PinTo(pid_t pid, std::span<const unsigned> cpus);

}  // namespace ssi

#endif  // SSI_BASE_CPUS_H_
