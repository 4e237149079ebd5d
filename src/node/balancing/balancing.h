// The daemon's load balancing loop. Samples the nodes and the processes of this
// node's jobs, runs the policy (balancer/policy.h), and asks the home
// supervisor to migrate the processes that gain most.
#ifndef SSI_NODE_BALANCING_BALANCING_H_
#define SSI_NODE_BALANCING_BALANCING_H_

#include <functional>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "balancer/costs.h"
#include "balancer/departures.h"
#include "balancer/policy.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/routine_timer.h"
#include "node/balancing/decision_log.h"
#include "node/balancing/overload_detector.h"
#include "node/balancing/process_meter.h"
#include "node/balancing/successors.h"
#include "node/membership/link_meter.h"
#include "proto/control.pb.h"

namespace ssi {

// Runs four times a second, and immediately when the node becomes overloaded. A
// home node decides only for its own processes, whether local or remote. A
// process that the user has placed is not migrated.
//
// Owner:      the daemon.
// Threads:    event loop thread only.
// Invariants: no migration starts while a lengthy one is in progress.
class Balancing {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // All nodes, this one first.
    std::function<wire::NodesResponse()> nodes;
    // Access to the processes of this node's jobs; not queried unless
    // has_jobs().
    std::function<bool()> has_jobs;
    std::function<void(const wire::ProcessesRequest&, Respond)> processes;
    std::function<void(const wire::MoveRequest&, Respond)> move;
    LinkMeter::SendPing send_ping;
    // Returns a job's registration, or nullptr if it has exited.
    std::function<const wire::RegisterJob*(const std::string& job)> job;
    // Returns the roots of the jobs.
    std::function<std::vector<pid_t>()> heads;
    // SlotBroker::IsPlacing() and UsedCpus().
    std::function<bool(const std::string& job)> is_placing;
    std::function<std::map<std::string, double>()> cpus_in_slots;
    unsigned home_cpus = 1;           // for all jobs
    std::vector<std::string> shared;  // directories that all nodes see
  };

  Balancing(Loop& loop, const Clock& clock, Hooks hooks);

  // Enables automatic migration.
  void Start();
  // Called when a job starts on this node.
  void OnJob();

  // Returns the cheapest node on which to start a program. Unknown fields of
  // `process` may be left unset.
  std::string BestNode(const balancer::ProcessView& process);
  // Answers a request with `evicted_from` about a process of `job`.
  wire::Response PickSuccessor(wire::MoveRequest move, const std::string& job);
  // Fills in the rates in a list of this node's processes.
  void Measure(wire::ProcessesResponse& processes);
  // Adds the balancer's findings on a process, with figures.
  void Explain(wire::WhyResponse& why) const;
  void OnWaited(std::int32_t pid, const std::string& node,
                balancer::MountWait waited) {
    meter_.OnWaited(pid, node, waited);
  }
  // Handles the exit of a process that has run remotely.
  void OnEnded(const wire::ProcessEnded& ended);
  // Returns the decision behind a migration that the balancer has in progress;
  // nullopt for any other process.
  [[nodiscard]] std::optional<wire::Decision> ReasonOf(std::int32_t pid) const;
  // Fills in the known resource needs of a process that is about to migrate.
  void Describe(wire::OpenSession& open) const;
  // Memory that this node's processes at home have declared (--mem) but not yet
  // used.
  [[nodiscard]] std::uint64_t promised() const { return promised_; }
  // The CPUs at home that other jobs leave to those that place their programs.
  [[nodiscard]] unsigned CpusForPlacing() const;
  [[nodiscard]] const balancer::LinkCostTable& costs() const { return costs_; }

 private:
  struct Known {
    Nanos tried{};        // time of the last failed migration
    Nanos retry_after{};  // end of the backoff after it
    Nanos pause{};
    std::vector<std::string> refused;   // nodes under backoff; empty: all
    std::optional<std::uint64_t> need;  // NeedOf(), once sampled
    double work = 1;                    // in threads, once measured
    std::string counted_on;             // its node in unplaced_work_, if any
    std::optional<Nanos> left_at;  // when it was first seen on another node
    DecisionLog decisions;
  };

  enum class Listing : std::uint8_t { kNone, kPending, kOutdated };

  void Tick();
  // Lists the processes now, or again after the pending list.
  void TickAtOnce();
  [[nodiscard]] bool IsHomeFull() const;
  // Returns true if a process has just started and should be sampled again
  // soon.
  bool Look(wire::ProcessesResponse processes);
  // Adds the process's load and declared memory to the totals.
  void Count(const wire::ProcessStatus& process,
             const ProcessMeter::Rates& rates);
  // Returns the candidate targets and the nodes that `processes` are on.
  [[nodiscard]] std::vector<balancer::NodeView> ViewNodes(
      const std::vector<balancer::ProcessView>& processes);
  // Like ViewNodes(), but closes the nodes whose latency is not yet measured.
  [[nodiscard]] std::vector<balancer::NodeView> ViewOpenNodes(
      const std::vector<balancer::ProcessView>& processes);
  std::optional<balancer::ProcessView> View(const wire::ProcessStatus& process);
  bool Decide(const std::vector<balancer::NodeView>& nodes,
              const std::vector<balancer::ProcessView>& processes);
  // Returns whether the cost of the migration is known. If not, a measurement
  // is under way.
  bool IsCostKnown(const balancer::Choice& choice,
                   const balancer::ProcessView& process);
  // Returns how many more migrations may start now.
  [[nodiscard]] std::size_t RoomForMoves() const;
  void Move(const balancer::Choice& choice,
            const balancer::ProcessView& process);
  void OnMoved(const balancer::Choice& choice, const wire::Response& response);
  void OnMigrationFailed(const balancer::Choice& choice,
                         const wire::Response& response);
  [[nodiscard]] wire::Expectation ExpectationOf(
      const wire::ProcessStatus& process) const;
  std::size_t Random(std::size_t below);

  Loop& loop_;
  const Clock& clock_;
  Hooks hooks_;
  RoutineTimer tick_;
  std::string home_;
  Listing listing_ = Listing::kNone;
  Nanos rested_at_{};  // earliest next tick within the CPU budget
  std::uint64_t promised_ = 0;
  // Load of this node's processes, by node. Reported loads are averages and
  // miss newly started processes.
  std::map<std::string, double> own_work_;
  std::map<std::string, double> unplaced_work_;  // the part without slots
  ProcessMeter meter_;
  balancer::LinkCostTable costs_;
  LinkMeter link_meter_;
  std::map<std::int32_t, Known> known_;
  struct Moving {
    balancer::ProcessView process;
    balancer::Choice choice;
    Nanos transfer_time{};  // transfer time that must pay off
    bool is_alone = true;   // so its duration measures the link
  };
  std::map<std::int32_t, Moving> moving_;
  balancer::Departures departures_;
  Successors successors_{costs_, departures_};
  std::mt19937_64 random_;
  OverloadDetector overload_;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_BALANCING_H_
