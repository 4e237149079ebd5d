// Stops and resumes all processes of a job with SIGSTOP and SIGCONT. Used by
// the home supervisor around a checkpoint or a whole-job migration, and to
// resume a restored job.
#ifndef SSI_CHECKPOINT_PROCESSES_STOPPED_JOB_H_
#define SSI_CHECKPOINT_PROCESSES_STOPPED_JOB_H_

#include <chrono>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Keeps the job stopped for the lifetime of the object. Processes that were
// already stopped remain stopped afterwards.
//
// Owner:   the caller that takes the checkpoint.
// Threads: one.
// Errors:  kRetry if a process does not stop in time because it is blocked on a
//          disk or a file server. All processes then resume.
class StoppedJob {
 public:
  static Result<StoppedJob> Stop(HostPid root, std::chrono::seconds limit);
  // Resumes the processes, children first.
  ~StoppedJob();
  StoppedJob(StoppedJob&& other) noexcept;
  StoppedJob& operator=(StoppedJob&&) = delete;
  StoppedJob(const StoppedJob&) = delete;
  StoppedJob& operator=(const StoppedJob&) = delete;

 private:
  explicit StoppedJob(HostPid root) : root_(root) {}
  // Returns true if it found a process that was not stopped yet.
  bool StopMore(HostPid root);

  std::optional<HostPid> root_;   // nullopt: moved from
  std::vector<HostPid> stopped_;  // by us, parents first
};

// Whether all threads of the process are stopped or have exited.
bool IsStoppedOrGone(HostPid process);

// After a restore, some processes take a moment to stop or, if they were
// zombies, to exit.
Status AwaitGroupStop(HostPid process);
// Likewise, but stops it again if it has been continued.
Status EnforceGroupStop(HostPid process);

// Resumes the processes of a restored job, children first, except those passed
// to KeepStopped. Returns false if `root` stays stopped.
bool ResumeRestoredJob(HostPid root);
Status KeepStopped(HostPid process);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_STOPPED_JOB_H_
