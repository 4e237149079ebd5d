#include "tasks/host/kill_switch.h"

#include <fcntl.h>

#include <csignal>

namespace ssi::tasks {

KillSwitch::KillSwitch(pid_t group, int guard_pipe) {
  // An open file description has only one owner.
  auto guard =
      Open(fmt::format("/proc/self/fd/{}", guard_pipe), O_RDONLY | O_NONBLOCK);
  auto own = MakePipe();
  if (!guard || !own) {
    return;
  }
  // An exit may close either end of `own` first.
  ends_ = {*std::move(guard), std::move(own->in), std::move(own->out)};
  for (const UniqueFd& end : ends_) {
    ::fcntl(end.get(), F_SETOWN, -group);
    ::fcntl(end.get(), F_SETSIG, SIGKILL);
    ::fcntl(end.get(), F_SETFL, O_ASYNC);
  }
}

KillSwitch::~KillSwitch() {
  for (const UniqueFd& end : ends_) {
    ::fcntl(end.get(), F_SETOWN, 0);
  }
}

}  // namespace ssi::tasks
