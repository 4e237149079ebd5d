#ifndef SSI_REMOTE_CALLS_AWAY_CALLS_H_
#define SSI_REMOTE_CALLS_AWAY_CALLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/loop.h"
#include "files/away/file_calls.h"
#include "process/change.h"
#include "process/time/clock_offsets.h"
#include "process/image.h"
#include "process/signals/signal_state.h"
#include "remote/calls/away_signals.h"
#include "remote/calls/forwarder.h"
#include "remote/calls/guest_realtime.h"
#include "remote/calls/known_ids.h"
#include "remote/calls/signal_starvation.h"
#include "remote/calls/sleeper.h"
#include "remote/guest/guest_thread.h"
#include "remote/memory/shared_areas.h"
#include "supervisor/call_table.h"

namespace ssi {

// What happens to each call of one thread of a guest that the filter hands us.
//
// Owner:      the remote. Borrows everything it is made from.
// Threads:    the tracer's.
// Invariants: every notified call is answered exactly once.
class AwayCalls final : private FileCaller {
 public:
  struct Parts {
    GuestThread& thread;
    Forwarder& forwarder;
    Sleeper& sleeper;
    AwaySignals& signals;
    ThreadSignals& signal_state;
    ProcessImage& followed;  // what home and the next place must know
    Loop& loop;
    const Clock& clock;
    HostPid guest;      // the process
    HostPid thread_id;  // the thread, here
    HomePid tid;        // and its number at home
    GuestRealtime realtime;
    // In a sandbox without namespaces: how far its clocks are ahead.
    std::optional<ClockOffsets> plain;
    AwayFiles& files;  // the process's
    const SharedAreas& shared_areas;
  };
  struct Hooks {
    std::function<void(const Change&)> tell;
    // The call cannot be made here: the thread is to stop and go home.
    std::function<void(int number, std::string_view reason)> come_home;
    // Guest::Recall.
    std::function<void(const std::string& reason)> recall;
    // CarriedVdso::IsMidFunction.
    std::function<bool(RemoteAddr ip)> is_in_home_vdso;
    // What was used here, before home is asked about timers on CPU time.
    std::function<void()> tell_cpu_time;
    // HomeBytes::misses: has it grown, what could not be read of the memory
    // may be there later.
    std::function<std::uint64_t()> missed_pages;
    // Another thread of the process, here.
    std::function<std::optional<HostPid>(HomePid)> thread_of;
    // Makes a call in this thread, which is stopped.
    std::function<Result<std::int64_t>(int number, const CallArgs&)> inject;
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
  // The notified call is for home alone: the thread stops, and the process is
  // asked to be brought home.
  void ComeHome(const Notification& call, std::string_view reason) override;
  // Of the call in hand, or the last.
  [[nodiscard]] bool UsesSharedMemory() const { return uses_shared_memory_; }
  // Ends whatever the thread waits for here, not at home.
  void InterruptLocal() {
    parts_.sleeper.Interrupt(Sleeper::InterruptedBy::kSignal);
  }

  // Of the call that was interrupted last: what is left of its time limit. To
  // be asked when the thread is stopped with kRestartBlock.
  std::optional<PendingCall> PendingOf(const Registers& registers);
  // Of a write that was cut short: how much is done. To be asked at a freeze;
  // `registers` then say the same.
  std::optional<PendingCall> CutOf(Registers& registers);
  // The thread has stopped, and is about to go on: a wait whose time is up
  // ends.
  void OnThreadStopped();
  // A call that was interrupted where the thread came from.
  void SetPending(std::optional<PendingCall> pending) { pending_ = pending; }
  // A write that was cut short there, and is about to be made again.
  void SetRest(const PendingCall& rest) { rest_ = rest; }
  // In the stop of a signal: a write that was to go on is over with what it
  // has, as it is natively.
  void BeforeSignal();

  // Calls that the program has made here, but for those that the filter lets
  // through; one that is made again because it was not begun counts once.
  struct Counted {
    std::uint64_t calls = 0;
    std::uint64_t answered_here = 0;  // of these: without asking home
    Counted& operator+=(const Counted& more) {
      calls += more.calls;
      answered_here += more.answered_here;
      return *this;
    }
  };
  using Counts = std::map<std::pair<supervisor::CallClass, int>, Counted>;
  [[nodiscard]] const Counts& counts() const { return counts_; }
  // CPU time of the thread, here and where it was before.
  [[nodiscard]] CpuTime UsedByThread() const;
  // Of the process.
  [[nodiscard]] CpuTime UsedAway() const;
  // One that the program does not make here.
  void CountStop(supervisor::CallClass call_class, int number) {
    ++counts_[{call_class, number}].calls;
  }

 private:
  void LocalTold(const Notification& call,
                 const supervisor::Decision& decision);
  void Both(const Notification& call, const supervisor::Decision& decision);
  void Home(const Notification& call, const supervisor::Decision& decision);
  bool OnRealtime(const Notification& call);
  [[nodiscard]] std::int64_t PlayRealtime(const Notification& call) const;
  void WaitByHomeClock(const Notification& call);
  void RestoreLimit();
  bool AnsweredHere(const Notification& call,
                    const supervisor::Decision& decision);

  // ---- away_memory.cc ----
  bool OnSharedMemory(const Notification& call);
  bool SendOnMemory(const Notification& call);
  void OnFutexTimeout(const Notification& call);

  // ---- away_plain.cc ----
  bool OnPlain(const Notification& call);
  bool SleepUntil(const Notification& call);
  [[nodiscard]] std::optional<CallArgs> Renumbered(
      const Notification& call) const;
  void MakeRenumbered();

  // ---- for its files ----
  void Answer(std::int64_t result) override;
  void AnswerByKernel() override;
  void SendHome(const Notification& call) override;
  bool Ask(int number, const CallArgs& args, Finish finish) override;
  void Tell(const Change& change) override { hooks_.tell(change); }
  Status AddFd(int fd, int at) override { return parts_.thread.AddFd(fd, at); }
  void RequestStop() override { parts_.thread.RequestStop(); }
  [[nodiscard]] bool IsTorn() const override { return parts_.thread.Torn(); }
  [[nodiscard]] bool GoesOnWriting() const override {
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
  // A wait that was interrupted elsewhere, and can only be made at home.
  void GoOnAtHome(const PendingCall& pending);
  bool FinishRest(Registers& registers) const;

  void CpuClock(const Notification& call, const supervisor::Decision& decision);
  void AddPeakRss(int number, std::span<std::byte> bytes) const;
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
  // A wait that the kernel makes here, whose start we remember.
  struct Began {
    PendingCall call;
    Nanos at{};
  };
  std::optional<Began> began_;
  Timer limit_timer_;  // of one that began elsewhere
  FileCalls files_;
  std::uint64_t missed_ = 0;  // pages, when the call in hand began
  // Of a futex, by home's clock: what stood where the kernel reads it by this
  // node's.
  struct ChangedLimit {
    RemoteAddr at{};
    timespec before{};
  };
  std::optional<ChangedLimit> changed_limit_;
  std::optional<Notification> to_renumber_;  // in the stop that comes next
  bool time_is_up_ = false;
  bool uses_shared_memory_ = false;
  std::optional<PendingCall> pending_;
  std::optional<PendingCall> rest_;  // of a write, before it is made again
  Counts counts_;
  Counted not_begun_;
  Counted* current_ = nullptr;  // of the call in hand
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_AWAY_CALLS_H_
