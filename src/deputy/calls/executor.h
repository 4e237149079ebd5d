// Work queue for the agent of one stand-in thread. Posts each AgentJob to the
// shared window in FIFO order, waits briefly for the result, and otherwise
// leaves the wait to Waiter. Jobs come from CallServer and the deputy.
#ifndef SSI_DEPUTY_CALLS_EXECUTOR_H_
#define SSI_DEPUTY_CALLS_EXECUTOR_H_

#include <deque>
#include <functional>

#include "deputy/calls/agent_jobs.h"
#include "deputy/calls/waiter.h"

namespace ssi {

// Owner:      HomeThread, as long as the stand-in has an agent.
// Threads:    event loop thread only.
// Invariants: the agent has at most one job. A job is borrowed from Submit()
//             until its Finished(), or until the executor is destroyed.
class Executor final : public AgentJobs {
 public:
  Executor(AgentWindow& window, Waiter& waiter);
  ~Executor() override;
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;
  Executor(Executor&&) = delete;
  Executor& operator=(Executor&&) = delete;

  void Submit(AgentJob& job) override;
  // Checks whether the agent has finished. Call after resuming the stand-in.
  void Poll();
  // Calls `then` once, as soon as no job is left; perhaps at once.
  void WhenIdle(std::function<void()> then);
  [[nodiscard]] std::uint64_t submitted() const { return submitted_; }
  [[nodiscard]] bool Runs(const AgentJob& job) const override {
    return current_ == &job;
  }
  [[nodiscard]] const AgentWindow& window() const override { return window_; }
  [[nodiscard]] bool Busy() const override { return current_ != nullptr; }
  [[nodiscard]] bool Idle() const override {
    return current_ == nullptr && queue_.empty();
  }

 private:
  void StartNext();
  void Complete();
  void SleepOn();
  void NotifyIfIdle();

  AgentWindow& window_;
  Waiter& waiter_;
  Waiter::OnAlarm on_alarm_ = std::bind_front(&Executor::Poll, this);
  std::deque<AgentJob*> queue_;
  AgentJob* current_ = nullptr;
  std::uint64_t submitted_ = 0;
  std::function<void()> when_idle_;
  bool starting_ = false;  // inside StartNext, which is not re-entered
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_EXECUTOR_H_
