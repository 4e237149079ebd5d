// Per-thread state at home for a remote process (agent queue, syscall server,
// signal forwarding), and the operations that span all its threads. Used by the
// deputy through HomeProcess.
#ifndef SSI_DEPUTY_CALLS_HOME_THREADS_H_
#define SSI_DEPUTY_CALLS_HOME_THREADS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/clock.h"
#include "deputy/calls/call_server.h"
#include "deputy/calls/executor.h"
#include "deputy/calls/home_signals.h"
#include "deputy/calls/lifecycle_jobs.h"
#include "deputy/calls/own_file_calls.h"
#include "deputy/calls/traced_stand_in.h"
#include "deputy/calls/waiter.h"
#include "deputy/stand_in/stand_in.h"
#include "process/signals/signal_state.h"

namespace ssi {

// The objects that serve one thread.
//
// Owner: HomeThreads.
struct HomeThread {
  struct Parts {
    HostPid pid;
    const Clock& clock;
    Waiter& waiter;
    SignalState& signals;
    GroupStop& group_stop;
    StandIn& stand_in;
    SignalOrigins& origins;
    OwnFileCalls& own_files;
    ChildUsage& children;
  };
  HomeThread(const Parts& parts, const StandInThread& thread,
             CallServer::Hooks call_hooks, HomeSignals::Hooks signal_hooks);

  HostPid tid;
  ThreadSignals signals;
  Executor executor;
  TracedStandIn traced;
  CallServer calls;
  HomeSignals home_signals;
  std::unique_ptr<AgentJob> life;
  int child_pid_fd = -1;  // from its last clone, if that had CLONE_PIDFD
  std::deque<std::unique_ptr<AgentJob>> internal_jobs;
  std::optional<std::uint64_t> ending;  // id of its exit request
};

// All threads of a process, by tid.
//
// Owner:   the deputy. Empty unless the process is remote.
// Threads: tracer thread only.
class HomeThreads {
 public:
  [[nodiscard]] bool empty() const { return threads_.empty(); }
  [[nodiscard]] HomeThread* Find(HostPid tid) const;
  void Add(std::unique_ptr<HomeThread> thread);
  void Remove(HostPid tid);
  void Clear();

  // Completes the job that this thread's agent has finished, if any.
  void Poll(HostPid tid) const;
  // Blocks all signals in all threads until Release(). Calls `then` once, when
  // no offer is outstanding.
  void Hold(std::function<void()> then);
  void Release();
  // Like Release(); calls `then` once all deliverable signals have been
  // offered.
  void ReleaseAndOffer(std::function<void()> then);
  void ForgetOffers() { when_quiet_ = nullptr; }
  // Retries pending holds. Call after a signal was dequeued, which other
  // threads may have waited for.
  void RetryHolds();
  // Calls `then` once, as soon as no agent has anything to do; perhaps at once.
  void WhenIdle(std::function<void()> then);
  [[nodiscard]] bool IsAnyIdle() const;
  // A number that grows with each job and each thread. nullopt unless the
  // process is remote and all agents are idle.
  [[nodiscard]] std::optional<std::uint64_t> IdleGeneration() const;
  // Runs ssi's own non-blocking syscalls in the stand-in, on an idle agent if
  // there is one. `made` is not called if the process exits.
  void MakeCalls(std::vector<AgentCall> calls, CallsMade made);
  // Returns whether a deferred SIGSTOP has yet to take effect.
  [[nodiscard]] bool StopLater() const;
  // Returns the thread's signal mask, e.g. for StandIn::Serve.
  [[nodiscard]] std::uint64_t MaskOf(HostPid tid) const;
  void GiveUpOffers();
  // Returns whether any signal offer awaits the remote's answer.
  [[nodiscard]] bool Offers() const;
  // Leaves signals queued at home until OfferAgain().
  void KeepSignals();
  void OfferAgain();
  [[nodiscard]] SignalOrigins& origins() { return origins_; }
  [[nodiscard]] OwnFileCalls& own_files() { return own_files_; }
  // Returns the call counts by syscall number, including exited threads.
  [[nodiscard]] std::map<int, std::uint64_t> Counts() const;

 private:
  void CheckHeld();
  void CheckIdle();
  void CheckQuiet();

  OwnFileCalls own_files_;
  std::map<HostPid, std::unique_ptr<HomeThread>> threads_;
  SignalOrigins origins_;
  std::map<int, std::uint64_t> counted_;  // counts of exited threads
  std::function<void()> when_held_;
  std::function<void()> when_idle_;
  std::function<void()> when_quiet_;
  std::set<HostPid> unquiet_;
  bool holding_ = false;
  std::uint64_t past_generations_ = 0;  // of removed threads
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_HOME_THREADS_H_
