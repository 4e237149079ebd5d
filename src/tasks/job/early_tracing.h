// Decides whether a task with checkpoints must be traced from its start. Only a
// traced task can use other groups and ACLs (call_tracer/real_ids.h), and only
// its files on a node's own disk are known (checkpoint/files/local_files.h).
#ifndef SSI_TASKS_JOB_EARLY_TRACING_H_
#define SSI_TASKS_JOB_EARLY_TRACING_H_

#include <sys/types.h>

#include <map>
#include <string>
#include <vector>

#include "tasks/job/job_script.h"

namespace ssi::tasks {

class EarlyTracing {
 public:
  EarlyTracing();

  // `own` are the task's scratch mounts.
  bool IsNeeded(const JobScript& script, const Environment& environment,
                const std::vector<std::string>& own);

 private:
  [[nodiscard]] bool IsNeededFor(const std::string& path) const;

  std::vector<gid_t> other_groups_;
  std::map<std::string, bool> known_;  // by path
};

// Returns the cause if a task's error output shows that it could not use such
// an id, or else "". Pure.
std::string ExplainUnmappedIds(const std::string& output);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_EARLY_TRACING_H_
