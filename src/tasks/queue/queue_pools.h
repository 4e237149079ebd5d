// The queue's view of the daemon's pools. Adds the automatic ones that its jobs
// need, and removes the others.
#ifndef SSI_TASKS_QUEUE_QUEUE_POOLS_H_
#define SSI_TASKS_QUEUE_QUEUE_POOLS_H_

#include <functional>
#include <map>
#include <set>
#include <string>

#include "proto/control_link.h"
#include "tasks/queue/store.h"

namespace ssi::queue {

// Owner:   the Scheduler.
// Threads: event loop thread only.
class QueuePools {
 public:
  // `on_change` is called when the daemon has added a pool.
  QueuePools(const Store& store, proto::ControlLink& daemon,
             std::function<void()> on_change)
      : store_(store), daemon_(daemon), on_change_(std::move(on_change)) {}

  void OnNodes(wire::NodesResponse nodes) { nodes_ = std::move(nodes); }
  [[nodiscard]] const wire::NodesResponse& nodes() const { return nodes_; }

  // Returns null while the job's pool does not exist, and asks for it.
  const wire::WorkerPool* PoolFor(const Job& job);
  // Gives up the pools that PoolFor() has not returned since the last call,
  // but only once a needed one has a successor: this process may run in one of
  // them. Returns the tags of those that stay meanwhile.
  std::vector<std::string> ReleaseUnused();

  // The CPUs of each worker of a pool that is up.
  [[nodiscard]] std::vector<unsigned> WorkerSizes(const std::string& tag) const;
  // Whether a needed pool has a Slurm job that can take the queue over later.
  [[nodiscard]] bool HasSuccessor() const;
  // Whether jobs of a released pool are yet to be cancelled.
  [[nodiscard]] bool IsRemoving() const;
  // For `ssictl status` on other hosts.
  [[nodiscard]] std::string StatusText() const;

 private:
  Status Add(const std::string& name);

  const Store& store_;
  proto::ControlLink& daemon_;
  std::function<void()> on_change_;
  wire::NodesResponse nodes_;
  std::set<std::string> used_;             // tags; "" stands for a missing pool
  std::set<std::string> needed_;           // used_ at the last ReleaseUnused()
  std::set<std::string> marked_;           // tags
  std::map<std::string, Nanos> next_add_;  // by name
  std::string trouble_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_QUEUE_POOLS_H_
