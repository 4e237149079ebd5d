// Reads the CPU and memory limits of this process's cgroups (v1 and v2), and
// pressure stall information (PSI). The daemon and `ssictl up` use them to
// determine a node's capacity, and checkpoints to find room for a snapshot.
#ifndef SSI_PROCESS_PROCFS_CGROUP_LIMITS_H_
#define SSI_PROCESS_PROCFS_CGROUP_LIMITS_H_

#include <cstdint>
#include <optional>
#include <string>

namespace ssi {

struct CgroupLimits {
  std::optional<double> cpus;  // CPU quota, in CPUs
  std::optional<std::uint64_t> memory;
  std::optional<std::uint64_t> memory_free;
};

// Returns the tightest limits among the cgroups and their ancestors. `groups`
// is the content of /proc/self/cgroup; `root` is where the hierarchies are
// mounted.
CgroupLimits ReadCgroupLimits(const std::string& groups,
                              const std::string& root = "/sys/fs/cgroup");
CgroupLimits OwnCgroupLimits();

// Returns the fraction of the last ten seconds in which some task stalled on
// `resource` ("cpu" or "memory"): the maximum over the machine and this cgroup.
// Returns 0 without PSI.
double PressureOf(const std::string& resource);
// Parses that value from a pressure file (Documentation/accounting/psi.rst).
double ParsePressure(const std::string& text);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_CGROUP_LIMITS_H_
