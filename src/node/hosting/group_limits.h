// What the control groups of this process, versions 1 and 2, leave it of the
// machine, and what the kernel says of waiting (PSI).
#ifndef SSI_NODE_HOSTING_GROUP_LIMITS_H_
#define SSI_NODE_HOSTING_GROUP_LIMITS_H_

#include <cstdint>
#include <optional>
#include <string>

namespace ssi {

struct GroupLimits {
  std::optional<double> cpus;  // that it may use at once
  std::optional<std::uint64_t> memory;
  std::optional<std::uint64_t> memory_free;
};

// The tightest of its groups and of those that these are in. `groups`: text of
// /proc/self/cgroup; `root`: where the hierarchies are mounted.
GroupLimits LimitsOfGroups(const std::string& groups,
                           const std::string& root = "/sys/fs/cgroup");
GroupLimits OwnGroupLimits();

// Part of the last ten seconds that something had to wait for it, "cpu" or
// "memory": of the machine or, where that is more, of the own group. 0 where
// the kernel does not say.
double PressureOf(const std::string& resource);
// The same from the text of a pressure file (Documentation/accounting/psi.rst).
double ParsePressure(const std::string& text);

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_GROUP_LIMITS_H_
