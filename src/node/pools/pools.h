// The daemon's worker pools (src/slurm/workers): loads them, runs their policy
// every second, and answers `ssictl workers`.
#ifndef SSI_NODE_POOLS_POOLS_H_
#define SSI_NODE_POOLS_POOLS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/routine_timer.h"
#include "node/pools/work_survey.h"
#include "proto/key.h"
#include "slurm/workers/pool_runner.h"

namespace ssi {

// Owner:      the daemon.
// Threads:    event loop thread only.
// Invariants: it runs a pool that names this host, under the pool's lease.
class Pools {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    WorkSurvey::Hooks work;
    std::function<wire::NodesResponse()> nodes;
    // Called after each query; see PoolRunner::Context.
    std::function<void(const std::string& node, bool suspended, Nanos asked_at)>
        on_report;
  };

  Pools(Loop& loop, const Clock& clock, wire::NodeInfo self,
        const proto::Key& key, BatchList& batches, Hooks hooks);

  // Resumes this host's stored pools, unless another daemon should run them.
  void Start();
  void OnRequest(const wire::WorkersRequest& request, const Respond& respond);
  void AddTo(wire::NodesResponse& nodes) const;
  // A pool that another host has taken over still shows this to be a login
  // node.
  [[nodiscard]] bool MakeLoginNode() const;
  [[nodiscard]] bool empty() const { return runners_.empty(); }
  // Submits no more jobs, and cancels the queued ones.
  void Stop();
  // Calls `then` when Stop() has done so, or after some seconds.
  void AwaitStop(std::function<void()> then);

 private:
  using Runners = std::vector<workers::PoolRunner*>;
  enum class Intent : std::uint8_t { kResume, kAdd };

  Status Load(Intent intent);
  Status Resume(const std::string& directory, const std::string& tag);
  workers::PoolRunner& Run(const std::string& directory,
                           std::shared_ptr<OwnerLease> lease,
                           workers::PoolRecord record);
  Result<Runners> Select(const std::string& name) const;
  Result<Runners> Add(const std::string& settings_bytes);
  Result<Runners> Apply(const wire::WorkersRequest& request);
  [[nodiscard]] wire::Response Answer(const std::string& name,
                                      bool with_log) const;
  void Tick();
  std::vector<workers::Plan> MakePlans();
  void FinishStop();

  Loop& loop_;
  const Clock& clock_;
  wire::NodeInfo self_;
  const proto::Key& key_;
  Hooks hooks_;
  WorkSurvey survey_;
  std::shared_ptr<workers::SharedQueries> queries_ =
      std::make_shared<workers::SharedQueries>();
  std::vector<std::unique_ptr<workers::PoolRunner>> runners_;
  bool is_stopping_ = false;
  bool has_lost_pool_ = false;
  std::function<void()> on_stopped_;
  RoutineTimer tick_;
  Timer retry_;
  Timer stop_limit_;
};

}  // namespace ssi

#endif  // SSI_NODE_POOLS_POOLS_H_
