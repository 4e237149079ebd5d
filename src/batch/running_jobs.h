// Table of the running jobs of a batch, by pid. Each job has its own process
// group, which is signalled with kill(2). Used by batch.cc.
#ifndef SSI_BATCH_RUNNING_JOBS_H_
#define SSI_BATCH_RUNNING_JOBS_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/unique_fd.h"
#include "batch/output.h"

namespace ssi::batch {

struct RunningJob {
  std::size_t id = 0;   // Queue::Job::id
  UniqueFd long_line;   // see ScriptFor()
  Output::Job printed;  // null unless output is grouped
  bool terminating = false;
};

// Owner: Batch.
class RunningJobs {
 public:
  void Add(pid_t pid, RunningJob job) { jobs_.emplace(pid, std::move(job)); }
  // Removes and returns an exited job; nullopt if `pid` is not a job.
  std::optional<RunningJob> End(pid_t pid);
  [[nodiscard]] bool empty() const { return jobs_.empty(); }
  void ForEach(const std::function<void(RunningJob&)>& function);

  void Signal(int signal) const;
  // Like Signal(), but first calls `function` on each job and sets terminating.
  void TerminateAll(int signal,
                    const std::function<void(RunningJob&)>& function);
  // Returns whether a terminated job's process group still has members. A
  // shell's children outlive it when it is killed, and may be saving their
  // state.
  bool AnyGroupAlive();

 private:
  std::map<pid_t, RunningJob> jobs_;
  // Process groups of the jobs that have exited after TerminateAll().
  std::set<pid_t> ending_;
};

}  // namespace ssi::batch

#endif  // SSI_BATCH_RUNNING_JOBS_H_
