// The nodes that a batch of direct tasks may use, and its task hosts on them.
// Opens hosts while tasks wait, and releases the idle ones.
#ifndef SSI_TASKS_HOME_WORKER_SET_H_
#define SSI_TASKS_HOME_WORKER_SET_H_

#include <cerrno>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tasks/home/options.h"
#include "tasks/home/pool_outlook.h"
#include "tasks/home/worker.h"

namespace ssi::tasks {

// Owner:   DirectExecutor.
// Threads: event loop thread only.
class WorkerSet {
 public:
  // Returns how many waiting tasks could start on a node.
  using Demand = std::function<std::size_t(const std::string& node)>;
  using OnRefused =
      std::function<void(const std::string& node, const std::string& reason)>;
  using NameTest = std::function<bool(const std::string&)>;

  WorkerSet(Worker::Context& context, const Options& options,
            OnRefused on_refused)
      : context_(context),
        options_(options),
        on_refused_(std::move(on_refused)),
        pools_(options) {}

  // Takes over the hosts in the run directory.
  Status Inherit();
  void OnNodes(const Result<wire::NodesResponse>& nodes);
  // `waiting` is the number of all waiting tasks. Not to be called from a hook.
  void Adjust(std::size_t waiting, const Demand& demand);
  // Starts no more tasks on a node, for as long as there is another one.
  void GiveUp(const std::string& node, const std::string& reason);
  // Also if it ends too soon for a task that cannot be saved.
  [[nodiscard]] bool IsGivenUp(const std::string& node) const;
  // Returns hosts that have ended long ago and are not needed, each once.
  std::vector<std::string> TakeObsolete(const NameTest& is_needed);

  // Those with the most time left come first.
  [[nodiscard]] const std::vector<std::shared_ptr<Worker>>& all() const {
    return workers_;
  }
  [[nodiscard]] Worker* Find(const std::string& id) const;
  // No line may start before, since it might be running somewhere.
  [[nodiscard]] bool AreTasksKnown() const;
  [[nodiscard]] bool HasTasks() const;
  [[nodiscard]] bool HasUnreachable() const;

  // Whether there are usable nodes, and `unfit` has them all.
  [[nodiscard]] bool AreAllAmong(
      const std::map<std::string, std::string>& unfit) const;
  // Returns why it is pointless to wait for a node, or "".
  [[nodiscard]] std::string WhyAllUseless() const;
  [[nodiscard]] std::set<std::string> Refused() const;
  // Tests the nodes that take tasks at present.
  [[nodiscard]] bool AnyOpenNode(const NameTest& test) const;
  [[nodiscard]] bool IsUp(const std::string& node) const {
    return nodes_.contains(node);
  }
  [[nodiscard]] bool MayBeSuspended(const Worker& worker) const;
  [[nodiscard]] const PoolOutlook& pools() const { return pools_; }
  [[nodiscard]] std::size_t Capacity() const;
  // Includes the workers that the pools may still get.
  [[nodiscard]] std::size_t FullCapacity() const {
    return Capacity() + future_slots_;
  }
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
    bool in_pool = false;
    std::string closed;            // why it takes no work at present
    std::optional<Error> failure;  // of its last host
    std::string given_up;          // why
    Nanos retry_at{};
    [[nodiscard]] bool IsRefused() const {
      return !given_up.empty() ||
             (failure && (failure->code == ErrorCode::kDenied ||
                          (in_pool && (failure->sys_errno == ENOSPC ||
                                       failure->sys_errno == EDQUOT))));
    }
  };

  [[nodiscard]] Nanos TimeLeftOn(const std::string& node) const;
  void PreferLasting();
  [[nodiscard]] bool HasAlternativeTo(const std::string& node) const;
  void RemoveEnded();
  void AdjustOne(Worker& worker, std::size_t demand);

  Worker::Context& context_;
  const Options& options_;
  OnRefused on_refused_;
  PoolOutlook pools_;
  SystemClock clock_;
  std::map<std::string, Node> nodes_;  // allowed and up
  std::string daemon_error_;
  std::size_t future_slots_ = 0;
  std::vector<std::shared_ptr<Worker>> workers_;
  std::deque<std::pair<std::string, Nanos>> ended_;  // hosts, oldest first
  bool has_had_worker_ = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_WORKER_SET_H_
