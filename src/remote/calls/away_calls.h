// Per-thread dispatcher for the syscalls that a guest's seccomp filter reports
// (seccomp_unotify(2)). Following the syscall table, it lets the local kernel
// continue a call, emulates it, forwards it to home, or has the process migrate
// home for it. Guest calls it for each notification.
#ifndef SSI_REMOTE_CALLS_AWAY_CALLS_H_
#define SSI_REMOTE_CALLS_AWAY_CALLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/loop.h"
#include "fs/away/file_calls.h"
#include "process/change.h"
#include "process/image.h"
#include "process/signals/signal_state.h"
#include "process/time/clock_offsets.h"
#include "remote/calls/away_signals.h"
#include "remote/calls/forwarder.h"
#include "remote/calls/guest_realtime.h"
#include "remote/calls/known_ids.h"
#include "remote/calls/signal_starvation.h"
#include "remote/calls/sleeper.h"
#include "remote/guest/guest_thread.h"
#include "remote/memory/shared_mappings.h"
#include "supervisor/call_table.h"

namespace ssi {

// Owner:      GuestTask. Borrows everything in Parts.
// Threads:    tracer thread only.
// Invariants: every notification is answered exactly once.
class AwayCalls final : private GuestThreadInterface {
 public:
  struct Parts {
    GuestThread& thread;
    Forwarder& forwarder;
    Sleeper& sleeper;
    AwaySignals& signals;
    ThreadSignals& signal_state;
    ProcessImage& followed;  // tracked state, for the next image
    Loop& loop;
    const Clock& clock;
    HostPid guest;      // local pid
    HostPid thread_id;  // local tid
    HomePid tid;        // home tid
    GuestRealtime realtime;
    // Set in a sandbox without namespaces: the guest's clock offsets.
    std::optional<ClockOffsets> plain;
    RemoteFiles& files;  // shared by all threads
    const SharedMappings& shared_areas;
  };
  struct Hooks {
    std::function<void(const Change&)> tell;
    // The syscall cannot be served remotely; requests a return home.
    std::function<void(int nr, std::string_view reason)> come_home;
    // See Guest::Recall.
    std::function<void(const std::string& reason)> recall;
    // See VdsoProxy::IsMidFunction.
    std::function<bool(RemoteAddr ip)> is_in_home_vdso;
    // Reports the CPU time to home, ahead of a syscall on CPU-time timers.
    std::function<void()> tell_cpu_time;
    // See HomeFileFetcher::misses. If the count has grown, memory that was
    // unreadable may become readable later.
    std::function<std::uint64_t()> missed_pages;
    // Returns the local tid of a thread of this process.
    std::function<std::optional<HostPid>(HomePid)> thread_of;
    // Injects a syscall into this thread, which must be stopped.
    std::function<Result<std::int64_t>(int nr, const CallArgs&)> inject;
  };

  AwayCalls(Parts parts, Hooks hooks)
      : parts_(parts),
        hooks_(std::move(hooks)),
        limit_timer_(parts.loop),
        files_(parts.loop, parts.files, *this) {}
  ~AwayCalls() = default;
  AwayCalls(const AwayCalls&) = delete;
  AwayCalls& operator=(const AwayCalls&) = delete;
  AwayCalls(AwayCalls&&) = delete;
  AwayCalls& operator=(AwayCalls&&) = delete;

  void OnCall(const Notification& call);
  // Stops the thread and requests a return home for the notified syscall.
  void ComeHome(const Notification& call, std::string_view reason) override;
  [[nodiscard]] FileCalls& files() { return files_; }
  // Refers to the current or most recent syscall.
  [[nodiscard]] bool UsesSharedMemory() const { return uses_shared_memory_; }
  // Interrupts a local sleep. Forwarded syscalls are not affected.
  void InterruptLocal() {
    parts_.sleeper.Interrupt(Sleeper::InterruptedBy::kSignal);
  }

  // Returns the last interrupted syscall with its remaining timeout. Call while
  // the thread is stopped with kRestartBlock.
  std::optional<PendingCall> PendingOf(const Registers& registers);
  // Returns the progress of a partially completed write and updates `registers`
  // to match. Call at a freeze.
  std::optional<PendingCall> PartialTransferOf(Registers& registers);
  // Call in a ptrace stop, before resuming. Completes a wait that has timed
  // out.
  void OnThreadStopped();
  // Sets the syscall that was interrupted on the previous node.
  void SetPending(std::optional<PendingCall> pending) { pending_ = pending; }
  // Sets the partial write from the previous node that is about to be reissued.
  void SetPartialTransfer(const PendingCall& rest) { rest_ = rest; }
  // Call in a signal-delivery stop. A partial write returns its short count
  // instead of continuing, as it would natively.
  void BeforeSignal();

  // Syscall counts on this node, excluding calls that the filter allows. A call
  // that restarts before it has begun counts once.
  struct Counted {
    std::uint64_t calls = 0;
    std::uint64_t answered_here = 0;  // subset answered without asking home
    Counted& operator+=(const Counted& more) {
      calls += more.calls;
      answered_here += more.answered_here;
      return *this;
    }
  };
  using Counts = std::map<std::pair<supervisor::CallClass, int>, Counted>;
  [[nodiscard]] const Counts& counts() const { return counts_; }
  // Returns the thread's CPU time on this and earlier remote nodes.
  [[nodiscard]] CpuTime UsedByThread() const;
  // The same for the whole process.
  [[nodiscard]] CpuTime UsedAway() const;
  // Counts a syscall that is handled in a ptrace stop or by a return home.
  void CountStop(supervisor::CallClass call_class, int nr) {
    ++counts_[{call_class, nr}].calls;
  }

 private:
  void LocalTold(const Notification& call,
                 const supervisor::Decision& decision);
  void Both(const Notification& call, const supervisor::Decision& decision);
  void Home(const Notification& call, const supervisor::Decision& decision);
  bool OnRealtime(const Notification& call);
  [[nodiscard]] std::int64_t SimulateRealtime(const Notification& call) const;
  void WaitByHomeClock(const Notification& call);
  void RestoreDeadline();
  bool AnsweredHere(const Notification& call,
                    const supervisor::Decision& decision);

  // ---- away_memory.cc ----
  bool OnSharedMemory(const Notification& call);
  bool SendOnMemory(const Notification& call);
  void OnFutexTimeout(const Notification& call);

  // ---- away_plain.cc ----
  bool OnPlain(const Notification& call);
  bool SleepUntil(const Notification& call);
  [[nodiscard]] std::optional<CallArgs> TranslatePidArgs(
      const Notification& call) const;
  void InjectTranslated();

  // ---- GuestThreadInterface ----
  void Answer(std::int64_t result) override;
  void ContinueInKernel() override;
  void SendHome(const Notification& call) override;
  bool Ask(int nr, const CallArgs& args, Finish finish) override;
  void Tell(const Change& change) override { hooks_.tell(change); }
  Status AddFd(int fd, int at) override { return parts_.thread.AddFd(fd, at); }
  void RequestStop() override { parts_.thread.RequestStop(); }
  [[nodiscard]] bool IsTorn() const override { return parts_.thread.Torn(); }
  [[nodiscard]] bool IsResumedWrite() const override {
    return rest_.has_value();
  }
  void Count(const Notification& call, Made made) override;

  void SignalMask(const Notification& call);
  void SignalAction(const Notification& call);
  void SignalReturn(const Notification& call);
  void ChangeMask(std::uint64_t mask, const std::function<void()>& before);

  // ---- away_waits.cc ----
  void Sleep(const Notification& call);
  void Restart(const Notification& call);
  std::optional<PendingCall> TakePending(const CallArgs& args);
  // Requests a return home for an interrupted wait that only home can resume.
  void ResumeAtHome(const PendingCall& pending);
  bool FinishPartialTransfer(Registers& registers) const;

  void CpuClock(const Notification& call, const supervisor::Decision& decision);
  void AddPeakRss(int nr, std::span<std::byte> bytes) const;
  bool CopiedHere(const Notification& call);
  void Dumpable(const Notification& call);
  void AfterBoth(const Notification& call, supervisor::Special special,
                 std::int64_t result);
  void ApplyLimits(const Notification& call);
  void ApplyPriority(const Notification& call);

  void ByKernel();
  [[nodiscard]] CpuTime UsedByThread(HomePid tid, HostPid here) const;
  [[nodiscard]] std::optional<HomePid> ThreadOfClock(
      const Notification& call) const;

  Parts parts_;
  Hooks hooks_;
  KnownIds known_;
  SignalStarvation starvation_;
  // A timed wait in the local kernel, and its start time.
  struct Began {
    PendingCall call;
    Nanos at{};
  };
  std::optional<Began> began_;
  Timer limit_timer_;  // times out a wait that began on another node
  FileCalls files_;
  std::uint64_t missed_ = 0;  // missed pages at the start of this syscall
  // The program's original futex deadline (home's clock), while it is
  // overwritten with the local equivalent.
  struct SavedDeadline {
    RemoteAddr at{};
    timespec before{};
  };
  std::optional<SavedDeadline> saved_deadline_;
  std::optional<Notification> to_renumber_;  // for the next stop
  bool time_is_up_ = false;
  bool uses_shared_memory_ = false;
  std::optional<PendingCall> pending_;
  std::optional<PendingCall> rest_;  // a partial write to be reissued
  Counts counts_;
  Counted not_begun_;
  Counted* current_ = nullptr;  // counter of the current syscall
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_AWAY_CALLS_H_
