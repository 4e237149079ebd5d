// Implements SignalledGuest for a real thread, with ptrace(2), tgkill(2) and
// /proc. GuestTask passes it to AwaySignals.
#ifndef SSI_REMOTE_GUEST_TRACED_GUEST_H_
#define SSI_REMOTE_GUEST_TRACED_GUEST_H_

#include "remote/calls/signalled_guest.h"
#include "remote/guest/guest_thread.h"

namespace ssi {

// Owner:   GuestTask. Borrows the GuestThread.
// Threads: tracer thread only.
class TracedGuest final : public SignalledGuest {
 public:
  TracedGuest(HostPid process, GuestThread& thread)
      : process_(process), thread_(thread) {}

  [[nodiscard]] GuestThread::Place place() const override {
    return thread_.place();
  }
  [[nodiscard]] bool IsPausedForOwner() const override {
    return thread_.IsPausedForOwner();
  }
  [[nodiscard]] std::optional<SignalQueues> Queues() const override;
  void RequestStop() override { thread_.RequestStop(); }
  void Send(int signal) override;

  [[nodiscard]] std::optional<std::uint64_t> Mask() const override;

  void SetMask(std::uint64_t mask) override;
  [[nodiscard]] std::optional<siginfo_t> Info() const override;
  void SetInfo(const siginfo_t& info) override;
  void RunToSignal() override { thread_.RunToSignal(); }
  void LeaveStop(int signal) override { thread_.LeaveStop(signal); }
  void StepInto(int signal) override { thread_.StepInto(signal); }
  void SetMaskAfterHandler(std::uint64_t mask) override;

 private:
  HostPid process_;
  GuestThread& thread_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_TRACED_GUEST_H_
