#ifndef SSI_CHECKPOINT_SPACE_JOB_SPACE_H_
#define SSI_CHECKPOINT_SPACE_JOB_SPACE_H_

#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/space/fork_into.h"
#include "checkpoint/space/graft.h"
#include "checkpoint/space/space_clocks.h"
#include "checkpoint/streams/terminal.h"

namespace ssi::checkpoint {

// Namespaces of a job's own for users, processes, mounts and time, so that criu
// can save it without privilege, and its processes have the same numbers when
// they are restored. Inside is what is outside, the user too, but for /proc,
// which shows the job alone, and /dev/pts, which has the terminals that it
// makes itself.
//
// Owner:      who stands between the job and its user. The home supervisor is
//             the first process inside, and so number 2; its first child, CMD,
//             is 3, the root of what criu saves.
// Threads:    the one that made it: with that one all inside ends.
// Invariants: when this object or its process ends, so does all inside.
// Errors:     kDenied or kUnsupported where the kernel or its administrator
// does
//             not let users have namespaces; the text says which step.
class JobSpace {
 public:
  // `clocks`: what its clocks say now, for a job that is restored; else they
  // say what this process's do. `terminal`: that of the job's standard streams;
  // inside its name is /dev/console.
  static Result<JobSpace> Make(std::optional<ClockTimes> clocks = std::nullopt,
                               const Terminal* terminal = nullptr,
                               const std::optional<Graft>& graft = {});
  JobSpace(JobSpace&& other) noexcept = default;
  JobSpace& operator=(JobSpace&&) = delete;
  JobSpace(const JobSpace&) = delete;
  JobSpace& operator=(const JobSpace&) = delete;
  ~JobSpace() { End(); }

  // Process 1 inside.
  [[nodiscard]] HostPid init() const { return init_; }
  // ForkInto this one.
  Result<HostPid> Fork(Numbers numbers, const std::function<int()>& main,
                       const std::vector<pid_t>& taken = {});
  // Kills everything inside, and returns when it is gone. Reaps what Fork has
  // made, if nobody has.
  void End();

 private:
  JobSpace(HostPid init, UniqueFd init_fd)
      : init_(init), init_fd_(std::move(init_fd)) {}

  HostPid init_;
  UniqueFd init_fd_;                // a pidfd; not valid: it has ended
  std::vector<UniqueFd> children_;  // pidfds of what Fork has made
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_JOB_SPACE_H_
