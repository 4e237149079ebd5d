// Finds the work of this node's jobs that could use a worker, and the commands
// that would continue it after a reboot. Supervisors may answer late or never,
// so Pools reads the latest answers instead of waiting.
#ifndef SSI_NODE_POOLS_WORK_SURVEY_H_
#define SSI_NODE_POOLS_WORK_SURVEY_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/control/batch_list.h"
#include "node/pools/demand_meter.h"
#include "node/pools/drain.h"
#include "slurm/workers/pool.pb.h"

namespace ssi {

// Owner:   Pools.
// Threads: event loop thread only.
class WorkSurvey {
 public:
  struct Hooks {
    AskSelf ask;
    // Lists processes with their rates, without asking direct batches.
    std::function<void(std::function<void(wire::Response)>)> processes;
    // Returns null if the job has exited.
    std::function<const wire::RegisterJob*(const std::string& job)> job;
    // SlotBroker::Unsatisfied().
    std::function<std::vector<wire::SlotsRequest>()> unsatisfied;
  };

  WorkSurvey(const Clock& clock, BatchList& batches, Hooks hooks)
      : clock_(clock), batches_(batches), hooks_(std::move(hooks)) {}

  Workload Look();
  [[nodiscard]] std::vector<workers::Resumable> Resumables(
      const Workload& work) const;

 private:
  struct Mobility {
    Nanos asked_at{};
    std::optional<std::string> obstacle;  // empty text: none
  };

  void Refresh();
  void OnProcesses(const wire::ProcessesResponse& processes);
  void CheckMobility(std::int32_t pid);

  const Clock& clock_;
  BatchList& batches_;
  Hooks hooks_;
  Nanos asked_at_{};
  bool is_asking_ = false;
  std::vector<wire::ProcessStatus> candidates_;
  std::map<std::int32_t, Mobility> mobility_;  // of the candidates at home
  wire::JobsResponse jobs_;
};

}  // namespace ssi

#endif  // SSI_NODE_POOLS_WORK_SURVEY_H_
