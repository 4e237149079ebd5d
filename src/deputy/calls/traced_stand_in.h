// Implements SignalledStandIn for a real stand-in thread, with ptrace(2) and
// /proc. HomeThread passes it to HomeSignals.
#ifndef SSI_DEPUTY_CALLS_TRACED_STAND_IN_H_
#define SSI_DEPUTY_CALLS_TRACED_STAND_IN_H_

#include "deputy/calls/signalled_stand_in.h"
#include "process/tracing/agent_window.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Owner:   HomeThread. Borrows the window of the thread's agent.
// Threads: tracer thread only.
class TracedStandIn final : public SignalledStandIn {
 public:
  struct Parts {
    HostPid process{};
    Tracee thread;
    RemoteAddr agent_code{};
    const AgentWindow& window;
  };
  explicit TracedStandIn(const Parts& parts) : parts_(parts) {}

  [[nodiscard]] HostPid tid() const override { return parts_.thread.pid(); }
  [[nodiscard]] std::optional<SignalQueues> Queues() const override {
    return ReadSignalQueues(tid());
  }
  Status Interrupt() override { return parts_.thread.Interrupt(); }
  void StopAgain() override;

  [[nodiscard]] Result<Registers> GetRegisters() const override {
    return parts_.thread.GetRegisters();
  }
  Status SetRegisters(const Registers& registers) override {
    return parts_.thread.SetRegisters(registers);
  }
  [[nodiscard]] Result<siginfo_t> GetSignalInfo() const override {
    return parts_.thread.GetSignalInfo();
  }
  Status SetSignalInfo(const siginfo_t& info) override {
    return parts_.thread.SetSignalInfo(info);
  }
  Status SetSignalMask(std::uint64_t mask) override {
    return parts_.thread.SetSignalMask(mask);
  }
  Status Listen() override { return parts_.thread.Listen(); }
  Status Continue(int signal) override {
    return parts_.thread.Continue(signal);
  }
  Status StepToSyscall(int signal) override {
    return parts_.thread.StepToSyscall(signal);
  }
  Status RequeueInFront(int signal) override;

 private:
  Parts parts_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_TRACED_STAND_IN_H_
