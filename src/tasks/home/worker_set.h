// The nodes that a batch of direct tasks may use, and its task hosts on them.
// Opens hosts while tasks wait, and releases the idle ones.
#ifndef SSI_TASKS_HOME_WORKER_SET_H_
#define SSI_TASKS_HOME_WORKER_SET_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tasks/home/options.h"
#include "tasks/home/worker.h"

namespace ssi::tasks {

// Owner:   DirectExecutor.
// Threads: event loop thread only.
class WorkerSet {
 public:
  // Returns how many waiting tasks could start on a node.
  using Demand = std::function<std::size_t(const std::string& node)>;

  WorkerSet(Worker::Context& context, const Options& options,
            std::function<void(const std::string&)> say)
      : context_(context), options_(options), say_(std::move(say)) {}

  // Takes over the hosts in the run directory.
  Status Inherit();
  void OnNodes(const Result<wire::NodesResponse>& nodes);
  // `waiting` is the number of all waiting tasks. Not to be called from a hook.
  void Adjust(std::size_t waiting, const Demand& demand);

  [[nodiscard]] const std::vector<std::shared_ptr<Worker>>& all() const {
    return workers_;
  }
  [[nodiscard]] Worker* Find(const std::string& id) const;
  // No line may start before, since it might be running somewhere.
  [[nodiscard]] bool AreTasksKnown() const;
  [[nodiscard]] bool HasTasks() const;

  // Whether there are usable nodes, and `unfit` has them all.
  [[nodiscard]] bool AreAllAmong(
      const std::map<std::string, std::string>& unfit) const;
  // Whether there are allowed nodes, and none has ever been of use.
  [[nodiscard]] bool AreAllRefused() const;
  [[nodiscard]] std::size_t Capacity() const;
  // Returns why no task can go to `node` at present, or "".
  [[nodiscard]] std::string Obstacle(const std::string& node) const;
  [[nodiscard]] std::vector<std::string> Names() const;
  // Returns what a task waits for, unless that is just a free slot.
  [[nodiscard]] std::string Shortage() const;

 private:
  struct Node {
    std::uint64_t incarnation = 0;
    std::size_t slots = 0;
    double busy = 0;
    std::string closed;            // why it takes no work at present
    std::optional<Error> failure;  // of its last host
    Nanos retry_at{};
    [[nodiscard]] bool IsRefused() const {
      return failure && failure->code == ErrorCode::kDenied;
    }
  };

  void RemoveEnded();
  void AdjustOne(Worker& worker, std::size_t demand);

  Worker::Context& context_;
  const Options& options_;
  std::function<void(const std::string&)> say_;
  SystemClock clock_;
  std::map<std::string, Node> nodes_;  // allowed and up
  std::string daemon_error_;
  std::vector<std::shared_ptr<Worker>> workers_;
  bool has_had_worker_ = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_WORKER_SET_H_
