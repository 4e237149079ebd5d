// Keeps a PlacementQueue up to date. The tracer reports new programs, /proc
// shows what processes do at home, and the deputies know those that are away.
// Used by Placer.
#ifndef SSI_JOB_PLACEMENT_PROCESS_TRACKER_H_
#define SSI_JOB_PLACEMENT_PROCESS_TRACKER_H_

#include <functional>
#include <map>
#include <set>

#include "job/job_members.h"
#include "job/placement/process_probe.h"
#include "supervisor/tracer/call_tracer.h"

namespace ssi {

// Only parents and new programs stay traced.
//
// Owner:   Placer, while it places programs.
// Threads: event loop thread only, which is the tracer.
class ProcessTracker final : public ProcessObserver {
 public:
  // Attaches to the job. `on_change` must not call back.
  ProcessTracker(const Job& job, const JobMembers& members, CallTracer& tracer,
                 balancer::PlacementQueue& queue,
                 std::function<void()> on_change);
  // Lets all processes run, and empties the queue.
  ~ProcessTracker() override;
  ProcessTracker(const ProcessTracker&) = delete;
  ProcessTracker& operator=(const ProcessTracker&) = delete;

  // Examines the processes whose turn it is.
  void Update();
  [[nodiscard]] Nanos NextTurn() const;
  void SetIntent(pid_t pid, TraceIntent intent);
  // Whether it is held before its first instruction.
  [[nodiscard]] bool IsAtExec(pid_t pid) const {
    return entries_.at(pid).stage == Stage::kAtExec;
  }
  // Whether the user or a deputy has taken charge of it.
  [[nodiscard]] bool IsTaken(pid_t pid) const;
  void OnRetired(const Deputy& deputy);

  TraceIntent OnFork(HostPid parent, HostPid child, bool is_vfork) override;
  TraceIntent OnExec(HostPid process) override;
  void OnHeld(HostPid /*process*/) override { on_change_(); }
  void OnExit(HostPid process) override;

 private:
  using State = balancer::QueuedTask::State;
  enum class Stage : std::uint8_t { kForked, kAtExec, kRunning, kExempt };
  struct Entry {
    Stage stage = Stage::kRunning;
    TraceIntent intent = TraceIntent::kDetach;
    Nanos due{};
    Nanos followed_until{};
  };

  void AddTree(pid_t root);
  void Add(pid_t pid);
  void Remove(pid_t pid, Nanos cpu);
  void Schedule(pid_t pid, Nanos delay);
  void UpdateRemote();
  void CheckHeld(pid_t pid);
  void Sample(pid_t pid);
  [[nodiscard]] Nanos Now() const { return job_.clock.Monotonic(); }

  const Job& job_;
  const JobMembers& members_;
  CallTracer& tracer_;
  balancer::PlacementQueue& queue_;
  std::function<void()> on_change_;
  Exemptions exemptions_;
  std::map<pid_t, Entry> entries_;  // the same processes as in the queue
  std::set<std::pair<Nanos, pid_t>> turns_;
  std::set<std::string>
      launchers_;  // executables whose children have called exec
  Nanos remote_due_{};
};

}  // namespace ssi

#endif  // SSI_JOB_PLACEMENT_PROCESS_TRACKER_H_
