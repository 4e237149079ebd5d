// Spawns the home supervisors of adopted processes (job/adoption/adopting.h)
// and waits for them to register. Used by Adoptions.
#ifndef SSI_NODE_ADOPTING_SUPERVISOR_LAUNCHER_H_
#define SSI_NODE_ADOPTING_SUPERVISOR_LAUNCHER_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Concurrent requests for one process share one supervisor. The supervisors
// outlive this daemon.
//
// Owner:   Adoptions.
// Threads: event loop thread only.
class SupervisorLauncher {
 public:
  using OnStarted = std::function<void(const Status&)>;

  explicit SupervisorLauncher(Loop& loop) : loop_(loop) {}

  // Calls `then` once the supervisor has registered or reported an error.
  void Start(pid_t head, OnStarted then);
  [[nodiscard]] bool IsStarting(pid_t head) const {
    return starting_.contains(head);
  }

 private:
  struct Starting {
    UniqueFd words;  // the supervisor's stderr
    std::unique_ptr<ReadWatch> watch;
    std::vector<OnStarted> waiting;
  };
  Status Spawn(pid_t head);
  void OnStderr(pid_t head);

  Loop& loop_;
  std::map<pid_t, Starting> starting_;
};

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_SUPERVISOR_LAUNCHER_H_
