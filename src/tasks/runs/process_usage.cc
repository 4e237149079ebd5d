#include "tasks/runs/process_usage.h"

#include "base/clock.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/stat_fields.h"

namespace ssi::tasks {

ProcessUsage UsageOf(const std::vector<pid_t>& processes) {
  ProcessUsage usage;
  for (const pid_t pid : processes) {
    if (const auto stat = StatFields::Read(HostPid{pid})) {
      usage.cpu_seconds += InSeconds(stat->user_time() + stat->system_time() +
                                     stat->Time(16) + stat->Time(17));
      usage.memory += PrivateMemoryOf(HostPid{pid});
    }
  }
  return usage;
}

}  // namespace ssi::tasks
