// Routes requests about direct tasks: at home to their batch, and on a worker
// to their home. The daemon offers it each request about a process before
// JobRouter.
#ifndef SSI_NODE_CONTROL_TASK_ROUTER_H_
#define SSI_NODE_CONTROL_TASK_ROUTER_H_

#include <functional>
#include <optional>
#include <string>

#include "base/loop.h"
#include "node/control/control_server.h"
#include "proto/control.pb.h"

namespace ssi {

// Drops a worker's entry for a task that its batch has listed too. The tasks of
// a batch that has died remain.
void DropDuplicateTasks(wire::ProcessesResponse& list);

// Owner:   the daemon.
// Threads: event loop thread only.
class TaskRouter {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // TaskHosts::TaskOf() and List().
    std::function<std::optional<wire::ProcessStatus>(pid_t)> task_of;
    std::function<void(wire::ProcessesResponse&)> list_hosted;
    // Has the node Request.at answer, which may be this one.
    std::function<void(const wire::Request&, Respond)> relay;
  };

  TaskRouter(Loop& loop, ControlServer& jobs, std::string node, Hooks hooks)
      : loop_(loop),
        jobs_(jobs),
        node_(std::move(node)),
        hooks_(std::move(hooks)) {}

  // Returns false if the request is not about a direct task or its batch.
  [[nodiscard]] bool Take(const wire::Request& request, const Respond& respond);
  // Adds the tasks that run here, and those of this node's batches, to the
  // processes in `response`.
  void AddTasks(wire::Response response, Respond respond);

 private:
  struct Listing;

  void AskBatch(const std::string& job, const wire::Request& request,
                const Respond& respond);
  [[nodiscard]] std::optional<wire::ProcessStatus> FindHosted(pid_t pid) const;
  void AskAboutHosted(const wire::Request& request, const Respond& respond,
                      int tries);

  Loop& loop_;
  ControlServer& jobs_;
  std::string node_;
  Hooks hooks_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_TASK_ROUTER_H_
