// Has the kernel kill a process group when the task host or its guard dies,
// even if both die or nothing runs on the node. PR_SET_PDEATHSIG would reach
// only the group's leader.
#ifndef SSI_TASKS_HOST_KILL_SWITCH_H_
#define SSI_TASKS_HOST_KILL_SWITCH_H_

#include <sys/types.h>

#include <array>

#include "base/unique_fd.h"

namespace ssi::tasks {

// When one side of a pipe is closed, the owner of the other side gets the
// signal that F_SETSIG has chosen; see fcntl(2).
class KillSwitch {
 public:
  // `guard_pipe` is the read end of a pipe whose only writer is the guard.
  // Without free fds it does nothing, and the survivor kills the tasks.
  KillSwitch(pid_t group, int guard_pipe);
  // Spares the group.
  ~KillSwitch();
  KillSwitch(const KillSwitch&) = delete;
  KillSwitch& operator=(const KillSwitch&) = delete;

 private:
  std::array<UniqueFd, 3> ends_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_KILL_SWITCH_H_
