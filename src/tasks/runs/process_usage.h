// Measures what the processes of a task use.
#ifndef SSI_TASKS_RUNS_PROCESS_USAGE_H_
#define SSI_TASKS_RUNS_PROCESS_USAGE_H_

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace ssi::tasks {

struct ProcessUsage {
  double cpu_seconds = 0;  // with the children that they have reaped
  std::uint64_t memory = 0;
};

ProcessUsage UsageOf(const std::vector<pid_t>& processes);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_PROCESS_USAGE_H_
