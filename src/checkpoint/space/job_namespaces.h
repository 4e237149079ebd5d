// Creates a job's own user, pid, mount and time namespaces with unshare(2), so
// that CRIU can dump it without privileges and restore it with the same pids.
// Used by the relay, the job host and the node's checks.
#ifndef SSI_CHECKPOINT_SPACE_JOB_NAMESPACES_H_
#define SSI_CHECKPOINT_SPACE_JOB_NAMESPACES_H_

#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/space/fork_into.h"
#include "checkpoint/space/graft.h"
#include "checkpoint/space/time_namespace.h"
#include "checkpoint/streams/terminal.h"
#include "process/procfs/process_handle.h"

namespace ssi::checkpoint {

// Files and the user id are the same inside as outside, except for /proc, which
// shows only the job, and /dev/pts, which holds the job's own terminals.
//
// Owner:      the relay or the job host. The home supervisor is the first
//             process forked inside (pid 2). Its first child, CMD, is the root
//             of the tree that CRIU dumps.
// Threads:    the creating thread; everything inside dies when it exits.
// Invariants: everything inside dies with this object or its process.
// Errors:     kDenied or kUnsupported if unprivileged namespaces are
//             unavailable; the message names the failed step.
class JobNamespaces {
 public:
  // `clocks` sets the clocks for a restored job; by default they match this
  // process's. `terminal` is that of the job's standard streams, and appears
  // inside as /dev/console.
  static Result<JobNamespaces> Make(
      std::optional<ClockTimes> clocks = std::nullopt,
      const Terminal* terminal = nullptr,
      const std::optional<Graft>& graft = {});
  JobNamespaces(JobNamespaces&& other) noexcept = default;
  JobNamespaces& operator=(JobNamespaces&&) = delete;
  JobNamespaces(const JobNamespaces&) = delete;
  JobNamespaces& operator=(const JobNamespaces&) = delete;
  ~JobNamespaces() { End(); }

  // The process that has pid 1 inside.
  [[nodiscard]] HostPid init() const { return init_; }
  // Calls ForkInto for these namespaces.
  Result<HostPid> Fork(Numbers numbers, const std::function<int()>& main,
                       const std::vector<pid_t>& taken = {});
  // Kills all processes inside and waits for them. Reaps the remaining children
  // from Fork().
  void End();

 private:
  JobNamespaces(HostPid init, ProcessHandle process)
      : init_(init), init_process_(std::move(process)) {}

  HostPid init_;
  ProcessHandle init_process_;           // invalid after End()
  std::vector<ProcessHandle> children_;  // from Fork()
};

// A cheaper way, with one process instead of four: runs `main` in a child that
// is itself the init of new user, pid, mount and IPC namespaces, and dies with
// the caller. The caller must be single-threaded, and reaps the child.
Result<HostPid> ForkAsInit(const std::function<int()>& main);
// Call in that child, to mount /proc and /dev/pts and to set the clocks.
Status SetUpAsInit(const std::optional<ClockTimes>& clocks);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_JOB_NAMESPACES_H_
