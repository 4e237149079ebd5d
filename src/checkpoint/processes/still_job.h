#ifndef SSI_CHECKPOINT_PROCESSES_STILL_JOB_H_
#define SSI_CHECKPOINT_PROCESSES_STILL_JOB_H_

#include <chrono>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// The processes of a job, all stopped by SIGSTOP as long as this object exists.
// What was stopped before stays stopped afterwards.
//
// Owner:   on the stack of whoever takes a checkpoint.
// Threads: one.
// Errors:  kRetry where a process does not stop in time: it waits in the kernel
//          for a disk or a file server. Then all go on.
class StillJob {
 public:
  static Result<StillJob> Stop(HostPid root, std::chrono::seconds limit);
  // They go on, children first.
  ~StillJob();
  StillJob(StillJob&& other) noexcept = default;
  StillJob& operator=(StillJob&&) = delete;
  StillJob(const StillJob&) = delete;
  StillJob& operator=(const StillJob&) = delete;

 private:
  StillJob() = default;
  // True where a process was found that is not stopped yet.
  bool StopMore(HostPid root);

  std::vector<HostPid> stopped_;  // by us, parents first
};

// Whether all threads of a process are stopped, or have ended.
bool IsStill(HostPid process);

// The processes of a job that was restored, which are all stopped: they go on,
// children first, but for those that are kept.
// False where `root` stays stopped.
bool LetGoOn(HostPid root);
Status KeepStopped(HostPid process);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_STILL_JOB_H_
