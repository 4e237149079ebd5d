// An ssid on the loopback interface that serves only this process, and ends
// with it.
#ifndef SSI_TASKS_QUEUE_RUNNER_PRIVATE_NODE_H_
#define SSI_TASKS_QUEUE_RUNNER_PRIVATE_NODE_H_

#include <memory>
#include <string>

#include "process/procfs/process_handle.h"
#include "tasks/queue/queue.pb.h"

namespace ssi::queue {

class PrivateNode {
 public:
  // Directs this process to it. `time_limit` is that of the allocation, or 0.
  // Fails with kUnsupported if the cause lies in this node.
  static Result<std::unique_ptr<PrivateNode>> Start(const Job& job,
                                                    const std::string& name,
                                                    const std::string& log,
                                                    unsigned time_limit);
  explicit PrivateNode(std::string directory)
      : directory_(std::move(directory)) {}
  ~PrivateNode();
  PrivateNode(const PrivateNode&) = delete;
  PrivateNode& operator=(const PrivateNode&) = delete;

  [[nodiscard]] const std::string& directory() const { return directory_; }
  [[nodiscard]] bool HasExited() const { return process_.HasExited(); }

 private:
  std::string directory_;  // its runtime directory
  pid_t pid_ = 0;
  ProcessHandle process_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_RUNNER_PRIVATE_NODE_H_
