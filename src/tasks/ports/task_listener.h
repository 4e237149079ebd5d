// Finds the TCP listeners of a task's processes, and a port for a new task.
#ifndef SSI_TASKS_PORTS_TASK_LISTENER_H_
#define SSI_TASKS_PORTS_TASK_LISTENER_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"

namespace ssi::tasks {

struct TaskListener {
  // If not, another program may have its port by now.
  [[nodiscard]] bool IsStillOpen() const;

  std::string address;  // at which this machine reaches it
  HostPid process{};
  int fd = -1;
  std::string link;  // of that fd in /proc
};

// By port.
std::map<std::uint16_t, TaskListener> ListenersOf(
    const std::vector<pid_t>& processes);

// Returns `wanted` if it is free, and else or for 0 another port.
std::uint16_t FreePort(std::uint16_t wanted);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_PORTS_TASK_LISTENER_H_
