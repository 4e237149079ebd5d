// Reaps the children of a task host or a runner, which include the orphans of
// its tasks.
#ifndef SSI_TASKS_RUNS_REAP_CHILDREN_H_
#define SSI_TASKS_RUNS_REAP_CHILDREN_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <vector>

namespace ssi::tasks {

// The figures include the descendants that it has reaped.
struct ReapedChild {
  pid_t pid = 0;
  pid_t session = 0;
  int wait_status = 0;
  std::uint64_t peak_memory = 0;
  double cpu_seconds = 0;
  std::optional<std::uint64_t> written;  // bytes, to any kind of file
};

std::vector<ReapedChild> ReapChildren(bool counts_writes);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_REAP_CHILDREN_H_
