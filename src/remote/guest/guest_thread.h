// Run state of one guest thread: running, blocked in a seccomp user
// notification, or in a ptrace stop. Answers notifications, requests stops with
// PTRACE_INTERRUPT, and tracks the holds that keep the thread stopped. Used by
// Guest, AwayCalls and TracedGuest.
#ifndef SSI_REMOTE_GUEST_GUEST_THREAD_H_
#define SSI_REMOTE_GUEST_GUEST_THREAD_H_

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/tracing/registers.h"
#include "process/tracing/tracee.h"
#include "supervisor/notifications.h"

namespace ssi {

// An interrupt requested during a received notification takes effect right
// after the answer, before any user code runs. With WAIT_KILLABLE_RECV the
// kernel guarantees this. Before Linux 5.19 the interrupt aborts the wait with
// -ERESTARTSYS (seccomp_do_user_notification, kernel/seccomp.c); such a wait is
// called "torn". The thread is then kept in that stop until the answer is
// available, gets it in its registers, and stops once more. In this mode a
// syscall can be executed twice only if another process on this node signals
// the thread directly.
//
// WAIT_KILLABLE_RECV is relied on from Linux 6.18, and from 5.19 on kernels
// that `ssictl check --long` has cleared.
//
// Owner:      GuestTask.
// Threads:    tracer thread only.
// Errors:     ptrace errors for a dead thread are ignored; wait(2) reports its
//             exit.
class GuestThread {
 public:
  enum class Place : std::uint8_t { kRunning, kNotified, kStopped };
  // Reasons to keep the thread stopped.
  enum Hold : std::uint32_t {
    kHoldMove = 1,            // frozen for a migration, or not started
    kHoldJobStop = 2,         // its stand-in is in a group-stop
    kHoldHome = 4,            // waits to be brought home
    kHoldEnd = 8,             // the process is exiting
    kHoldOwner = 16,          // its node's owner needs the CPUs
    kHoldVfork = 32,          // waits for a vfork child to exec or exit
    kHoldFiles = 64,          // open files are being handed back to home
    kHoldRemoteAccess = 128,  // home executes an instruction for it
    kHoldMemory = 256,        // shared memory is requested or in transit
  };

  // Whether only fatal signals or all signals abort a notification wait.
  enum class Wait : std::uint8_t { kKillable, kTorn };

  GuestThread(Tracee tracee, Notifications notifications, Wait wait)
      : tracee_(tracee), notifications_(notifications), wait_(wait) {}

  [[nodiscard]] const Tracee& tracee() const { return tracee_; }
  [[nodiscard]] Place place() const { return place_; }
  [[nodiscard]] bool Stopped() const { return place_ == Place::kStopped; }
  // The pending notification. Valid in kNotified.
  [[nodiscard]] const Notification& notification() const {
    return notification_;
  }

  // Requests a ptrace stop as soon as possible.
  void RequestStop();
  // Call before sending `signal`. Requests a stop first if the signal would
  // abort the notification wait.
  void BeforeSignal(int signal);
  // In kNotified: returns whether the wait has been or will be aborted, so that
  // only Answer() is still possible.
  [[nodiscard]] bool Torn() const {
    return wait_ == Wait::kTorn && (interrupt_requested_ || torn_stop_);
  }
  void AddHold(Hold hold);
  // Removes a hold, and resumes the thread if it was the last.
  void DropHold(Hold hold);
  [[nodiscard]] bool Held() const { return holds_ != 0; }
  // Returns whether the thread is stopped only because of kHoldOwner.
  [[nodiscard]] bool IsPausedForOwner() const {
    return Stopped() && holds_ == kHoldOwner && !before_call_;
  }

  // ---- events ----
  void OnNotified(const Notification& notification);
  // Records a ptrace stop of any kind, which also consumes a RequestStop().
  // Returns true if the thread's restart code is the known outcome of its
  // syscall; otherwise the notification may just not have been received.
  bool OnStopped();
  // Marks the stop as a seccomp stop: resuming would execute the syscall.
  void StopsBeforeCall() { before_call_ = true; }
  // The thread has been moved out of that seccomp stop.
  void LeftCall() { before_call_ = false; }
  // In the seccomp stop of a file I/O syscall, turns it into a notification.
  // The thread stops again after the syscall.
  void NotifyInstead();
  // Returns whether `stop` aborted an unanswered notification. The thread then
  // remains in that stop.
  [[nodiscard]] bool StaysTorn(const Stop& stop);

  // ---- actions ----
  // Answers the notification. The thread resumes, or stops if that was
  // requested.
  void Answer(std::int64_t result);
  // Lets the kernel execute the syscall. A torn one is restarted instead.
  void ContinueInKernel();
  Status AddFd(int fd, int at);
  // Resumes from a stop and delivers `signal`, unless the thread is held.
  void GoOn(int signal = 0);
  // The same, but a held thread resumes too, and stops again before user code.
  void LeaveStop(int signal = 0);
  // Resumes a thread with a deliverable signal up to the signal-delivery stop,
  // ignoring holds.
  void RunToSignal();
  // Lets the thread execute its exit syscall, ignoring holds.
  void RunToEnd() { RunToSignal(); }
  // Delivers `signal` and single-steps.
  void StepInto(int signal);

 private:
  // A syscall interrupted with a restart code, in the form it will be reissued.
  struct Interrupted {
    std::uint64_t number = 0;
    CallArgs args{};
    RemoteAddr after{};  // ip after the syscall; set on resuming
    std::int64_t code = 0;
  };
  void StopIfMarked();
  void ClearMark();
  static Interrupted InterruptedIn(std::uint64_t nr, const CallArgs& args,
                                   std::int64_t code);
  bool StaysInterrupted();
  void PutResult(std::int64_t result);

  Tracee tracee_;
  Notifications notifications_;
  Wait wait_;
  Place place_ = Place::kStopped;
  Notification notification_;
  std::uint32_t holds_ = kHoldMove;
  bool interrupt_requested_ = false;
  bool before_call_ = false;
  bool marked_ = false;  // the fd argument is tagged (file_filter.h)
  std::optional<Interrupted> interrupted_;  // until it blocks again
  std::optional<Stop> torn_stop_;           // the stop that aborted kNotified
  std::optional<std::int64_t> later_;       // result to set at the next stop
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_GUEST_THREAD_H_
