// What a batch of direct tasks can expect from allocations: how long each node
// will stay, and whether a pool can bring a worker that is of use. Pure.
#ifndef SSI_TASKS_HOME_POOL_OUTLOOK_H_
#define SSI_TASKS_HOME_POOL_OUTLOOK_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "proto/control.pb.h"
#include "tasks/home/options.h"
#include "tasks/home/progress_rules.h"

namespace ssi::tasks {

// Owner: WorkerSet.
class PoolOutlook {
 public:
  explicit PoolOutlook(const Options& options) : options_(options) {}

  void OnNodes(const wire::NodesResponse& nodes, Nanos now);
  void OnRefused(const std::string& node, const std::string& reason, Nanos now);
  void OnUsable(const std::string& node);

  [[nodiscard]] NodeTerms TermsOf(const std::string& node) const;
  [[nodiscard]] bool IsSuspended(const std::string& node) const {
    return suspended_.contains(node);
  }
  [[nodiscard]] bool HasRunOutOfMemory(const std::string& node) const;
  [[nodiscard]] bool has_pools() const { return !pools_.empty(); }
  // Whether a worker of use can come, if only after its pool is resumed.
  [[nodiscard]] bool ExpectsWorker() const {
    return !pools_.empty() && WhyUseless().empty();
  }
  // The same without the user's help.
  [[nodiscard]] bool ExpectsWorkerSoon() const;
  // Returns why there are pools but no worker of use can come, or "".
  [[nodiscard]] std::string WhyUseless() const;
  // "job 812 of pool short is queued (Priority)"; "" without a pool.
  [[nodiscard]] std::string Describe() const;
  // The workers that have counted towards WhyUseless().
  [[nodiscard]] const std::set<std::string>& refused() const {
    return refused_;
  }

 private:
  struct Node {
    NodeTerms terms;
    bool was_seen_new = false;  // so joined_at is when it began
  };

  [[nodiscard]] bool Fits(const wire::WorkerPool& pool) const;
  [[nodiscard]] bool HasJustBegun(const std::string& node) const;

  const Options& options_;
  std::vector<wire::WorkerPool> pools_;  // that work for this batch
  std::map<std::string, Node> nodes_;
  std::set<std::string> suspended_;
  FailureRounds refusals_;
  std::set<std::string> refused_;
  bool has_had_worker_ = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_POOL_OUTLOOK_H_
