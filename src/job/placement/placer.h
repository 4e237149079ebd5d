// Exec-time placement and MOSIX's queue. While home is full, a job's new
// programs and forked workers begin on other nodes, or wait for a CPU before
// they have loaded anything. This class turns that on and off, and executes the
// orders of balancer/placement_queue.h.
#ifndef SSI_JOB_PLACEMENT_PLACER_H_
#define SSI_JOB_PLACEMENT_PLACER_H_

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "balancer/placement_queue.h"
#include "job/job_members.h"
#include "job/placement/slot_client.h"

namespace ssi {

class CallTracer;
class ProcessTracker;

// Owner:      HomeSupervisor.
// Threads:    event loop thread only, which is the tracer.
// Invariants: it traces and holds nothing in state kOff.
class Placer {
 public:
  // `is_job_held` tells whether the job is being gathered or dumped.
  Placer(const Job& job, JobMembers& members,
         std::function<bool()> is_job_held);
  ~Placer();
  Placer(const Placer&) = delete;
  Placer& operator=(const Placer&) = delete;

  // Call once CMD runs.
  void OnStarted(bool is_login_node);
  void OnHomeFull();
  // Home calls a process back, so nothing leaves before the next offer.
  void OnRecall();
  // Lets all processes run for a dump. Call it again until it returns true.
  bool Withdraw();

 private:
  enum class State : std::uint8_t {
    kOff,
    kAsking,  // for the first offer
    kOn,
    kDetaching,
    kWithdrawn,  // until the job resumes after a dump
  };

  [[nodiscard]] bool IsAllowed() const;
  [[nodiscard]] unsigned CountRunnable() const;
  void OnOffer(std::optional<balancer::SlotOffer> offer);
  void TurnOn();
  void TurnOff(State next);
  bool FinishDetaching();
  void TickAt(Nanos time);
  void Tick();
  void Place();
  // Returns true if an order to hold the process is void.
  bool KeepIfUnmovable(pid_t pid);
  void SendSome();
  // Returns false if the process has not stopped yet.
  bool Send(pid_t pid);
  void OnMoved(pid_t pid, const Deputy::MoveResult& result);
  void OnRetired(const Deputy& deputy);
  void ReportWaiting();
  void Describe(pid_t pid, wire::ProcessStatus& status) const;

  const Job& job_;
  JobMembers& members_;
  std::function<bool()> is_job_held_;
  State state_ = State::kOff;
  balancer::PlacementQueue queue_;
  SlotClient slots_;
  std::unique_ptr<CallTracer> own_tracer_;  // unless the undo log has one
  CallTracer* tracer_ = nullptr;
  std::unique_ptr<ProcessTracker> tracker_;  // in kOn
  std::set<pid_t> to_send_;
  std::map<pid_t, Nanos> sent_;  // lately
  Timer timer_;
  Nanos due_{};  // of the timer
  Nanos last_round_{};
  Nanos last_needed_{};
  Nanos last_served_{};
  bool has_reported_waiting_ = false;
};

}  // namespace ssi

#endif  // SSI_JOB_PLACEMENT_PLACER_H_
