// The threads of a process that is away, as they are at home.
#ifndef SSI_HOME_CALLS_HOME_THREADS_H_
#define SSI_HOME_CALLS_HOME_THREADS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/clock.h"
#include "home_calls/call_server.h"
#include "home_calls/executor.h"
#include "home_calls/home_signals.h"
#include "home_calls/life_jobs.h"
#include "home_calls/own_file_calls.h"
#include "home_calls/traced_stand_in.h"
#include "home_calls/waiter.h"
#include "process/signals/signal_state.h"
#include "stand_in/stand_in.h"

namespace ssi {

// What serves one thread: its agent, its calls, its signals.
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
  std::deque<std::unique_ptr<AgentJob>> chores;
  std::optional<std::uint64_t> ending;  // the request to end it
};

// All of them, by their numbers.
//
// Owner:      the deputy, while its process is away; empty otherwise.
// Threads:    the tracer's.
class HomeThreads {
 public:
  [[nodiscard]] bool empty() const { return threads_.empty(); }
  [[nodiscard]] HomeThread* Find(HostPid tid) const;
  void Add(std::unique_ptr<HomeThread> thread);
  void Remove(HostPid tid);
  void Clear();

  // What the agents have finished.
  void Poll();
  // From Hold to Release every signal is blocked in every thread; `then` comes
  // once, when none is offered any more.
  void Hold(std::function<void()> then);
  void Release();
  // Release, and `then` once all that can be delivered has been offered.
  void ReleaseAndOffer(std::function<void()> then);
  void ForgetOffers() { when_quiet_ = nullptr; }
  // After a signal was taken from a queue, which others may have waited for.
  void LookAgain();
  // Calls `then` once, as soon as no agent has anything to do; perhaps at once.
  void WhenIdle(std::function<void()> then);
  [[nodiscard]] bool IsAnyIdle() const;
  // Calls of ours that do not wait: by an idle agent, else by one when it has
  // time. `made` does not come where the process ends.
  void MakeCalls(std::vector<AgentCall> calls, CallsMade made);
  // A SIGSTOP that came meanwhile is still to take effect.
  [[nodiscard]] bool StopLater() const;
  // What Serve needs.
  [[nodiscard]] std::uint64_t MaskOf(HostPid tid) const;
  void GiveUpOffers();
  // A signal waits for the remote's answer.
  [[nodiscard]] bool Offers() const;
  // From here on signals stay on their queues, until they are offered again.
  void KeepSignals();
  void OfferAgain();
  [[nodiscard]] SignalOrigins& origins() { return origins_; }
  [[nodiscard]] OwnFileCalls& own_files() { return own_files_; }
  // How many calls of each number were made, those of ended threads included.
  [[nodiscard]] std::map<int, std::uint64_t> Counts() const;

 private:
  void CheckHeld();
  void CheckIdle();
  void CheckQuiet();

  OwnFileCalls own_files_;
  std::map<HostPid, std::unique_ptr<HomeThread>> threads_;
  SignalOrigins origins_;
  std::map<int, std::uint64_t> counted_;  // of those that have ended
  std::function<void()> when_held_;
  std::function<void()> when_idle_;
  std::function<void()> when_quiet_;
  std::set<HostPid> unquiet_;
  bool holding_ = false;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_HOME_THREADS_H_
