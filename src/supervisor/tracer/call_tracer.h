// Traces all threads of a job, and reports the system calls that change files
// before they run (trapped_calls.h). Used by the home supervisor for the undo
// log.
//
// It uses SECCOMP_RET_TRACE, since a user notification fails with EINTR if a
// signal arrives. Such a call fails with ENOSYS without a tracer, so a thread
// is never detached while it can run: deputies and checkpoints borrow it
// (shared_tracer.h). A guest's forwarded calls are trapped in its stand-in.
//
// Exec-time placement uses the same tracer to hear of new programs and to hold
// them. Without an undo log it is *selective*: it follows only chosen processes
// and their descendants, installs no filter, and can detach.
#ifndef SSI_SUPERVISOR_TRACER_CALL_TRACER_H_
#define SSI_SUPERVISOR_TRACER_CALL_TRACER_H_

#include <deque>
#include <map>
#include <set>

#include "base/loop.h"
#include "process/tracing/shared_tracer.h"
#include "process/tracing/tracee.h"
#include "supervisor/tracer/file_change.h"
#include "supervisor/tracer/notified_calls.h"
#include "supervisor/tracer/process_observer.h"
#include "supervisor/waits/held_wait.h"

namespace ssi {

// Owner:      the home supervisor, until it exits, which kills the job;
//             if selective, until it is empty.
// Threads:    event loop thread only; call Poll() after each SIGCHLD.
// Invariants: the exits of the supervisor's own children are not reaped here.
// Errors:     ptrace requests fail only for a killed thread, whose exit
//             follows.
class CallTracer final : public SharedTracer {
 public:
  CallTracer(Loop& loop, FileChangeObserver& observer)
      : CallTracer(loop, &observer) {}
  // A selective tracer.
  explicit CallTracer(Loop& loop) : CallTracer(loop, nullptr) {}

  // ---- for placement ----
  void set_process_observer(ProcessObserver* observer) {
    process_observer_ = observer;
  }
  // Attaches if need be. Takes effect at each thread's next stop, and not for
  // lent threads.
  void SetIntent(HostPid process, TraceIntent intent);
  void ReleaseAll();
  // Whether its main thread has reached the stop in which it is held.
  [[nodiscard]] bool IsHeld(HostPid process);
  // Like Tracee::Seize(), but leaves the held main thread in its current stop.
  void LendHeld(HostPid process, unsigned long options);
  [[nodiscard]] bool empty() const { return threads_.empty(); }

  // The value of a queued SIGCHLD by which `ssictl debug` asks for that.
  static constexpr int kDebuggerWaits = 0x646267;
  // Makes this thread's tracer, if any, leave its threads to a debugger. Their
  // changes are still recorded, and the next checkpoint takes them back.
  static void YieldToDebugger();

  // Traces a process that is stopped by SIGSTOP, and all its future threads and
  // children. Call it again to watch more fds.
  Status Attach(HostPid process, WatchedFds watched);

  [[nodiscard]] bool TracesWholeJob() const override {
    return observer_ != nullptr;
  }
  void Poll() override;

  std::optional<Status> Request(int request, HostPid thread,
                                std::uint64_t data) override;
  bool BeginWait(HostPid thread) override;
  bool Intercept(HostPid thread, const Stop& stop) override;
  [[nodiscard]] bool Holds(HostPid thread) const override;
  int StopSignalOf(HostPid thread) override;
  [[nodiscard]] std::uint64_t AddedSleeps(HostPid thread) const override;
  [[nodiscard]] std::optional<SeenWait> LastWaitOf(
      HostPid thread) const override;
  [[nodiscard]] bool HasOwnFilter(HostPid thread) const override;
  Status WithoutTracing(std::span<const HostPid> processes,
                        const std::function<Status()>& action) override;

 private:
  using Verdict = FileChangeObserver::Verdict;

  // For a lent thread, in addition to the borrower's options.
  static constexpr unsigned long kNeededOptions =
      PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXEC |
      PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK |
      PTRACE_O_TRACECLONE;
  // Detached in its exit stop, a process ends as if it had never been traced.
  static constexpr unsigned long kOptions = kNeededOptions | PTRACE_O_TRACEEXIT;
  static constexpr unsigned long kSelectiveOptions =
      kOptions &
      ~static_cast<unsigned long>(PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP);

  enum class State : std::uint8_t {
    kRunning,
    kListening,  // in a group-stop
    kDeferred,   // in a seccomp stop, until the observer is ready
    kFollowed,   // in a call whose result the observer awaits
    kWaiting,    // in a trapped wait, which may end with a spurious EINTR
    kHeld,       // in a stop that has been consumed; see TraceIntent
    kDead,       // its borrower reaps it
  };
  // What the borrower believes the kernel to have.
  struct Loan {
    HostPid process{};
    unsigned long options = 0;
    int resumed_by = PTRACE_CONT;
    bool is_interrupted = false;
  };
  struct Thread {
    explicit Thread(HostPid tid) : tracee(tid) {}
    Tracee tracee;
    State state = State::kRunning;
    TraceIntent intent = TraceIntent::kFollow;
    HostPid process{};  // only if selective
    HostPid last_child{};
    int stop_signal = 0;  // while kListening
    std::optional<Loan> loan;
    std::optional<HeldWait> wait;  // that an ignored signal has interrupted
    std::optional<SeenWait> last_wait;
    // A tracer within the job waits for this thread until then.
    std::optional<Nanos> wanted_until;
    unsigned long options = 0;  // as last set
    WatchedFds watched;         // at least these
    std::uint64_t added_sleeps = 0;
    bool has_own_filter = false;
    bool was_given_filter = false;  // by Attach(); RHEL 8 counts no filters
  };

  CallTracer(Loop& loop, FileChangeObserver* observer);

  // ---- call_tracer.cc: stops ----
  Thread* Find(HostPid thread);
  Thread& Add(HostPid thread);
  Status Seize(HostPid tid);
  static HostPid CreatorOf(HostPid child);
  Status SeizeAll(HostPid process);
  Status RetakeAll(HostPid process);
  static Status LeaveListening(Thread& thread);
  std::optional<std::pair<HostPid, Stop>> NextEvent();
  std::optional<std::pair<HostPid, Stop>> PeekAtRecent();
  void PollAllThreads();
  void PollThread(HostPid thread);
  void PollPending();
  // Returns false if the event is left for others.
  bool Serve(HostPid tid, const Stop& stop);
  bool OnDeath(HostPid tid);
  HostPid FormerTidOf(HostPid leader);
  void OnExec(HostPid tid);
  void OnChild(Thread& parent, const Stop& stop);
  void OnOwnStop(Thread& thread, const Stop& stop);
  static void Resume(Thread& thread, int signal = 0);

  // ---- call_tracer_calls.cc: trapped calls ----
  void OnCall(Thread& thread);
  Verdict Examine(HostPid thread, std::uint64_t nr, const CallArgs& args);
  Verdict OnNotifiedCall(const Notification& call);
  Verdict OnAttachRequest(HostPid target);
  void FinishCall(Thread& thread, const Stop& stop);
  void Watch(Thread& thread, WatchedFds fds);
  void HandOver(Thread& thread);

  // ---- call_tracer_waits.cc ----
  static void BeginTrappedWait(Thread& thread, std::uint64_t nr,
                               const CallArgs& args);
  static void EndTrappedWait(Thread& thread, const Stop& stop);
  void HideWakeUp(Thread& thread, int& signal);
  void KeepDeadline(Thread& thread, std::uint64_t nr, const CallArgs& args);
  void ForgetDeadline(Thread& thread);
  // Returns the time until the next deadline.
  Nanos EndExpiredWaits();

  // ---- call_tracer_loans.cc ----
  static bool IsForBorrower(const Thread& thread, const Stop& stop);
  [[nodiscard]] bool MayBeLent(HostPid child) const;
  Status UpdateOptions(Thread& thread) const;
  Status EndLoan(Thread& thread, int signal);

  // ---- call_tracer_placement.cc ----
  void FollowAll(HostPid process);
  Thread& AddFollowed(HostPid tid, HostPid process);
  void ChangeIntent(Thread& thread, TraceIntent intent);
  [[nodiscard]] TraceIntent Possible(TraceIntent intent) const;
  void PollFollowed();
  void FollowRenamed(HostPid former);
  void ReportChild(const Thread& parent, Thread& child, const Stop& stop);
  void ReportExit(const Thread& thread);
  // These return true if the thread is now held or detached.
  bool ReportExec(Thread& thread);
  bool ApplyIntent(Thread& thread, const Stop& stop);
  void Surrender(const Thread& thread);

  FileChangeObserver* observer_;  // null if selective
  ProcessObserver* process_observer_ = nullptr;
  std::map<HostPid, Thread> threads_;
  std::deque<HostPid> deferred_;                   // oldest first
  std::set<std::pair<Nanos, HostPid>> deadlines_;  // of Thread::wait
  HostPid recent_{};                               // had the last event
  std::size_t recent_peeks_ = 0;
  Nanos next_full_poll_{};
  NotifiedCalls notified_;
  BusyPoll polling_;
  Timer timer_;
  // An untraced thread has installed a filter, which any other may inherit.
  bool untraced_have_filters_ = false;
  bool any_own_filter_ = false;
  bool continued_since_dump_ = false;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_CALL_TRACER_H_
