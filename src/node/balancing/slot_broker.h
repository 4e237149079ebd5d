// Gets slots on other nodes for this node's jobs, so that they can place new
// programs without asking for each. The other end is hosting/guest_slots.h.
#ifndef SSI_NODE_BALANCING_SLOT_BROKER_H_
#define SSI_NODE_BALANCING_SLOT_BROKER_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "balancer/costs.h"
#include "base/loop.h"
#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// Leases are renewed only when the job asks, so they expire if it does not.
//
// Owner:      the daemon.
// Threads:    event loop thread only.
// Invariants: each request is answered once, within kAnswerLimit.
class SlotBroker {
 public:
  using Respond = std::function<void(wire::Response)>;
  using OnAnswer = std::function<void(Result<wire::Response>)>;
  struct Hooks {
    std::function<wire::NodesResponse()> nodes;  // this one first
    // Returns nullptr if the job has exited.
    std::function<const wire::RegisterJob*(const std::string& job)> job;
    std::function<void(const std::string& node, wire::Request, OnAnswer)> ask;
    // For all jobs that place their programs.
    std::function<unsigned()> home_cpus;
    std::function<std::uint64_t(pid_t supervisor)> memory_free;
  };
  static constexpr Nanos kAnswerLimit = std::chrono::milliseconds(50);

  SlotBroker(Loop& loop, const Clock& clock,
             const balancer::LinkCostTable& costs, Hooks hooks)
      : loop_(loop), clock_(clock), costs_(costs), hooks_(std::move(hooks)) {}

  void OnRequest(const wire::SlotsRequest& request, Respond respond);
  void OnJobEnded(const std::string& id);

  [[nodiscard]] bool IsPlacing(const std::string& id) const;
  // The CPUs that jobs have filled, by node.
  [[nodiscard]] std::map<std::string, double> UsedCpus() const;
  // The requests of the jobs whose programs wait for lack of slots.
  [[nodiscard]] std::vector<wire::SlotsRequest> Unsatisfied() const;

 private:
  struct Lease;
  struct Job;

  [[nodiscard]] bool IsCurrent(const Job& job) const;
  [[nodiscard]] unsigned HomeShareOf(const Job& job) const;
  void Negotiate(Job& job);
  void Ask(Job& job, const std::string& node, unsigned slots);
  void OnGrant(Job& job, const std::string& node,
               const Result<wire::Response>& answer);
  void ReleaseClosed(Job& job) const;
  void Answer(Job& job);

  Loop& loop_;
  const Clock& clock_;
  const balancer::LinkCostTable& costs_;
  Hooks hooks_;
  std::map<std::string, std::shared_ptr<Job>> jobs_;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_SLOT_BROKER_H_
