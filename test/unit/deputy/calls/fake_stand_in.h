// A fake stand-in thread. The test drives it, and it behaves like a traced
// thread that runs the agent (ptrace(2), signal(7)). Used through home_rig.h.
#ifndef SSI_TEST_UNIT_DEPUTY_CALLS_FAKE_STAND_IN_H_
#define SSI_TEST_UNIT_DEPUTY_CALLS_FAKE_STAND_IN_H_

#include <signal.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "deputy/calls/agent_jobs.h"
#include "deputy/calls/signalled_stand_in.h"
#include "process/tracing/wait_status.h"

namespace ssi::test {

// Returns the siginfo of a signal with a value, as from sigqueue(3).
siginfo_t InfoOf(int signal, int value = 0);

class FakeStandIn final : public SignalledStandIn, public AgentJobs {
 public:
  static constexpr RemoteAddr kAgentCode{0x7000};

  FakeStandIn();
  ~FakeStandIn() override;
  FakeStandIn(const FakeStandIn&) = delete;
  FakeStandIn& operator=(const FakeStandIn&) = delete;
  FakeStandIn(FakeStandIn&&) = delete;
  FakeStandIn& operator=(FakeStandIn&&) = delete;

  // ---- test controls ----
  // The call that the agent was given, which may not have begun yet.
  [[nodiscard]] const AgentCall& Call() const { return window_.calls()[0]; }
  // The agent enters the call. `interrupted` is its rax if it is interrupted,
  // and `mask` its temporary signal mask.
  void Begin(std::int64_t interrupted = -512,
             std::optional<std::uint64_t> mask = std::nullopt);
  [[nodiscard]] bool CanBegin() const {
    return at_ == At::kBefore && state_ == State::kRuns;
  }
  [[nodiscard]] bool InCall() const { return at_ == At::kInCall; }
  // The thread was interrupted and resumed, and is preempted before it
  // re-enters the call.
  void LeaveForCall();
  // Completes the call in the kernel: a signal now finds `result` in rax.
  void Finish(std::int64_t result);
  // Returns from the call with a result that the tracer has not seen yet.
  void Return(std::int64_t result);
  void Send(const siginfo_t& info, bool of_thread = false);
  // Returns the next ptrace stop, if any.
  std::optional<Stop> TakeStop();
  // The tracer learns that the call has a result, if it has one.
  bool TakeEnd();

  [[nodiscard]] std::uint64_t mask() const { return mask_; }
  [[nodiscard]] bool Stopped() const { return state_ != State::kRuns; }
  [[nodiscard]] bool IsPending(int signal) const;
  // Returns the values of the pending instances of `signal`, in order.
  [[nodiscard]] std::vector<int> Queued(int signal) const;
  int stops_again = 0;
  std::vector<int> delivered;  // to a process that must never get one

  // ---- as SignalledStandIn ----
  [[nodiscard]] HostPid tid() const override;
  [[nodiscard]] std::optional<SignalQueues> Queues() const override;
  Status Interrupt() override;
  void StopAgain() override;
  [[nodiscard]] Result<Registers> GetRegisters() const override;
  Status SetRegisters(const Registers& registers) override;
  [[nodiscard]] Result<siginfo_t> GetSignalInfo() const override;
  Status SetSignalInfo(const siginfo_t& info) override;
  Status SetSignalMask(std::uint64_t mask) override;
  Status Listen() override;
  Status Continue(int signal) override;
  Status StepToSyscall(int signal) override;
  Status RequeueInFront(int signal) override;

  // ---- as AgentJobs ----
  void Submit(AgentJob& job) override;
  [[nodiscard]] bool Runs(const AgentJob& job) const override {
    return current_ == &job;
  }
  [[nodiscard]] bool Busy() const override { return current_ != nullptr; }
  [[nodiscard]] bool Idle() const override {
    return current_ == nullptr && jobs_.empty();
  }
  [[nodiscard]] const AgentWindow& window() const override { return window_; }

 private:
  enum class At : std::uint8_t {
    kWaiting,  // for a job
    kBefore,   // before the job's call
    kAtEntry,  // in the syscall-entry stop
    kInCall,
    kBehind,  // with a result
  };
  enum class State : std::uint8_t { kRuns, kStopped, kListens };
  struct Waiting {
    siginfo_t info{};
    bool of_thread = false;
  };

  void StartNext();
  [[nodiscard]] WindowHead& head() const;
  [[nodiscard]] Registers AsStopped() const;
  std::optional<Waiting> Dequeue();
  void Resume();

  std::byte* memory_;
  std::atomic<std::uint32_t> alarm_{};
  AgentWindow window_;
  std::deque<AgentJob*> jobs_;
  AgentJob* current_ = nullptr;
  bool starting_ = false;

  At at_ = At::kWaiting;
  State state_ = State::kRuns;
  std::int64_t interrupted_ = 0;            // what the call leaves in rax
  std::optional<std::uint64_t> temporary_;  // mask of the call
  std::optional<std::uint64_t> saved_;      // comes back after it
  std::uint64_t mask_ = 0;
  std::deque<Waiting> queue_;
  bool interrupt_ = false;
  bool to_syscall_ = false;  // also stops at system calls
  bool at_exit_ = false;     // the last stop was at the end of its call
  int group_stop_ = 0;       // signal of a pending group stop
  Registers registers_;
  std::optional<Waiting> in_hand_;  // in its delivery stop
};

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_DEPUTY_CALLS_FAKE_STAND_IN_H_
