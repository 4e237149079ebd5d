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
#include "node/balancing/exec_placement.h"
#include "node/balancing/crowd_watch.h"
#include "node/balancing/decisions.h"
#include "node/balancing/process_meter.h"
#include "node/membership/link_meter.h"
#include "proto/control.pb.h"

namespace ssi {

// Looks at once when this node becomes crowded, and else four times a second,
// at the nodes and at the processes of this node's
// jobs, and has the one moved that gains most by it (balancer/policy.h). Home
// decides for its own processes alone, at home and away; where a person has put
// one, it stays.
//
// Owner:      the daemon.
// Threads:    the loop's.
// Invariants: one move at a time, but for what has only begun (exec_placement.h).
class Balancing {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // All nodes, this one first.
    std::function<wire::NodesResponse()> nodes;
    // The processes of this node's jobs; nothing is asked where it has none.
    std::function<bool()> has_jobs;
    std::function<void(Respond)> processes;
    std::function<void(const wire::MoveRequest&, Respond)> move;
    LinkMeter::Greet greet;
    // What a job said of itself; nullptr: it has ended.
    std::function<const wire::RegisterJob*(const std::string& job)> job;
    // Of those whose processes move one by one.
    std::function<JobTrees::Jobs()> heads;
    std::vector<std::string> shared;  // folders that all nodes see
  };

  Balancing(Loop& loop, const Clock& clock, Hooks hooks);

  // From now on it moves processes.
  void Start();
  // A job has begun here.
  void OnJob();

  // Where a program that is to begin costs least. What of `process` is not
  // known may be left out.
  std::string BestNode(const balancer::ProcessView& process);
  // Of any list of this node's processes: their rates.
  void Measure(wire::ProcessesResponse& processes);
  // What it has found of a process, with the numbers.
  void Explain(wire::WhyResponse& why) const;
  // A process that was away.
  void OnEnded(const wire::ProcessEnded& ended);
  // The same of one that it moves just now: why. Nothing for others.
  [[nodiscard]] std::optional<wire::Decision> ReasonOf(std::int32_t pid) const;
  // What comes with a process that is to move, as far as it knows that.
  void Describe(wire::OpenSession& open) const;
  // Memory that processes of this node's jobs will need here yet (--mem).
  [[nodiscard]] std::uint64_t promised() const { return promised_; }

 private:
  struct Known {
    Nanos tried{};      // to move it, in vain
    Nanos not_again{};  // before this, because it could not be moved...
    Nanos pause{};
    std::vector<std::string> refused;   // ...there; empty: anywhere
    std::optional<std::uint64_t> need;  // NeedOf(), once it was looked at
    bool steered = false;               // by a person
    Decisions decisions;
  };

  void Tick();
  // Whether something has only begun, so that it is to be looked at soon.
  bool Look(wire::ProcessesResponse processes);
  void CountWhereItIs(const wire::ProcessStatus& process,
                      const ProcessMeter::Rates& rates);
  // What it does and will need, among what this node's processes do.
  void Count(const wire::ProcessStatus& process,
             const ProcessMeter::Rates& rates);
  // Those among which a place is looked for, and where `processes` are.
  [[nodiscard]] std::vector<balancer::NodeView> ViewNodes(
      const std::vector<balancer::ProcessView>& processes);
  // Closed, too, where the way is not known.
  [[nodiscard]] std::vector<balancer::NodeView> ViewOpenNodes(
      const std::vector<balancer::ProcessView>& processes);
  std::optional<balancer::ProcessView> View(const wire::ProcessStatus& process);
  bool Decide(const std::vector<balancer::NodeView>& nodes,
              const std::vector<balancer::ProcessView>& processes);
  // Whether it is known what the move would take; if not, it will be soon.
  bool IsPriced(const balancer::Choice& choice,
                const balancer::ProcessView& process);
  ExecPlacement::Hooks BeginningHooks();
  void Move(const balancer::Choice& choice,
            const balancer::ProcessView& process,
            std::function<void(bool again)> then);
  void OnMoved(const balancer::Choice& choice, const wire::Response& response);
  void OnStayed(const balancer::Choice& choice, const wire::Response& response);
  // Tells those who look at what begins where it is, with so much work; at home
  // where `node` is empty.
  void Place(std::int32_t pid, const std::string& node, double work);
  // Empty: home.
  [[nodiscard]] std::string Away(const std::string& node) const;
  [[nodiscard]] wire::Expectation ExpectationOf(
      const wire::ProcessStatus& process) const;
  std::size_t Random(std::size_t below);

  const Clock& clock_;
  Hooks hooks_;
  Timer tick_;
  bool busy_ = false;
  std::uint64_t promised_ = 0;
  // Of this node's processes, where they are: the loads of nodes are averages
  // and do not tell yet of what has just begun.
  std::map<std::string, double> own_work_;
  ProcessMeter meter_;
  balancer::CostBook costs_;
  LinkMeter link_meter_;
  std::map<std::int32_t, Known> known_;
  struct Moving {
    balancer::ProcessView process;
    Nanos way{};  // that its stay must be worth
  };
  std::map<std::int32_t, Moving> moving_;
  balancer::Departures departures_;
  std::mt19937_64 random_;
  ExecPlacement exec_placement_;
  CrowdWatch crowd_;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_BALANCING_H_
