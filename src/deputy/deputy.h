// The deputy: the home supervisor's controller for one migrated process. It
// traces the stand-in with ptrace(2), serves forwarded syscalls and signals,
// and carries out the migrations that placement::Machine decides on. Created in
// job/job_members.cc and driven by the home supervisor.
#ifndef SSI_DEPUTY_DEPUTY_H_
#define SSI_DEPUTY_DEPUTY_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "deputy/away_usage.h"
#include "deputy/home_move.h"
#include "deputy/home_process.h"
#include "deputy/placement_machine.h"
#include "deputy/visit_children.h"
#include "fs/home/fd_table_cache.h"
#include "proto/session.pb.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

// Exists from the first migration of the process. The implementation is split
// by topic over deputy_*.cc.
//
// Owner:      the job, until the process has exited.
// Threads:    tracer thread only.
// Invariants: the process is untraced whenever it runs freely at home; at most
//             one migration is in progress.
class Deputy final : private MemoryUser {
 public:
  struct Hooks {
    // Job control stopped or continued the process while it was remote or
    // traced.
    std::function<void(int signal)> stopped;
    std::function<void()> continued;
    // The process is lost and must be killed at home.
    std::function<void(const std::string& reason)> lost;
    // The process is still running or has exited successfully, unaware that its
    // output is damaged (a write-behind error).
    std::function<void(const std::string& reason)> spoiled;
    // State shown in process listings has changed.
    std::function<void()> changed;
    // A migration has succeeded or failed.
    std::function<void(const Hop&)> moved;
    // A syscall accesses the memory of `other`, which may be remote. Brings
    // `other` home and calls `then`. Returns false if that is unnecessary.
    std::function<bool(HostPid other, std::function<void()> then)> bring_home;
    // The allocation of its node ends. Must migrate it, or call `send_home`.
    std::function<void(std::function<void()> send_home)> evicted;
    // Creates the deputy for a new child.
    std::function<Deputy&(HostPid child)> born;
    // A child that was forked during a visit home belongs on `node`.
    std::function<void(HostPid child, const std::string& node)> forked_at_home;
    // A forwarded syscall has sent a signal. Called just before its reply.
    std::function<void(HostPid sender, Task receiver)> signalled;
  };
  struct MoveResult {
    migration::Outcome outcome = migration::Outcome::kStayed;
    std::string reason{};  // human-readable
    wire::Refusal refusal = wire::REFUSAL_NONE;
    double milliseconds = 0;
    std::uint64_t bytes = 0;  // bytes sent
  };
  using OnMoved = std::function<void(const MoveResult&)>;

  Deputy(HomeContext& context, HostPid pid, std::string command, Hooks hooks);
  ~Deputy();
  Deputy(const Deputy&) = delete;
  Deputy& operator=(const Deputy&) = delete;
  Deputy(Deputy&&) = delete;
  Deputy& operator=(Deputy&&) = delete;

  // Migrates the process to `node`, which may be home. Calls `moved` once.
  void Move(const std::string& node, const std::string& reason, OnMoved moved);
  // Aborts the current migration unless it is committed. The requester receives
  // `reason`.
  void AbortMove(const std::string& reason);
  // Makes the next program that `thread` executes start on `node`, or on the
  // current node if `node` is empty. Calls `moved` as soon as that is arranged.
  void PlaceNextProgram(HostPid thread, const std::string& node, OnMoved moved);
  // Migrates a new program to `node` when it reaches its entry point. It must
  // have been started traced and be stopped at PTRACE_EVENT_EXEC.
  void PlaceAtEntry(const std::string& node);
  // Like Move(), for a settled process whose main thread the caller hands over
  // in a ptrace stop. From an exec stop it first runs to its entry point.
  void MoveHeld(placement::Asked asked, bool is_at_exec, OnMoved moved);
  // Sends a process that is settled at home to a node as if after a visit, with
  // retries.
  void Assign(placement::Assigned assigned);
  [[nodiscard]] const placement::Machine& placement_machine() const {
    return placement_;
  }

  // Passes on at once a signal that the thread `sender` has just sent to this
  // process's thread `receiver`, or to any of them if that is 0.
  void OfferSentSignal(HostPid sender, HostPid receiver);
  // Handles pending ptrace stops and thread exits. Returns true if the process
  // has exited and must be reaped. `thread` is the one with an event, if known.
  bool PollStops(std::optional<HostPid> thread = std::nullopt);
  // Called when the process has exited, before it is reaped.
  void OnEnded();
  // Returns whether any thread of the process is traced, including during a
  // departure.
  [[nodiscard]] bool Traced() const {
    return run_ != nullptr || process_.HasTracedThreads() ||
           process_.stand_in.has_value() || process_.fiber.IsSuspended();
  }

  // Detaches from the threads at home that are traced only to time out a wait
  // or to complete a transfer. Adds those waits and their deadlines to `waits`
  // for the caller to take over.
  void HandOverWaits(std::map<HostPid, WaitDeadline>& waits);

  [[nodiscard]] bool Away() const { return process_.Away(); }
  [[nodiscard]] bool Moving() const { return move_ != nullptr; }
  // Returns whether a migration is requested or in progress, or InTransit().
  [[nodiscard]] bool Unsettled() const {
    return moved_ || Moving() || InTransit();
  }
  // Describes the remote accesses to shared memory for the user. Empty if there
  // is nothing to report.
  [[nodiscard]] std::string DescribeRemoteAccesses() const;
  // Describes the progress of the current migration.
  [[nodiscard]] std::string DescribeProgress() const {
    return move_ ? move_->DescribeProgress() : "";
  }
  [[nodiscard]] std::string Where() const;
  // Returns the assigned node. During a temporary return home, this is the node
  // that the process will go back to.
  [[nodiscard]] std::string Place() const;
  // Returns whether the process is in a transition that nobody requested, such
  // as a temporary return home, and can soon be migrated again.
  [[nodiscard]] bool InTransit() const;
  [[nodiscard]] std::optional<std::string> WhyNotMovable() const;
  [[nodiscard]] HostPid pid() const override { return process_.pid; }
  [[nodiscard]] const std::string& command() const { return process_.command; }
  [[nodiscard]] const History& history() const { return process_.history; }
  // Syscall counts, including those on the current node.
  [[nodiscard]] std::map<int, std::uint64_t> HomeCalls() const;
  [[nodiscard]] AwayCallCounts AwayCalls() const;
  [[nodiscard]] const SlowFiles& slow_files() const {
    return process_.open_files->router().forwarded().slow_files();
  }
  // Private memory on the remote node, as last reported.
  [[nodiscard]] std::uint64_t MemoryAway() const { return usage_.memory(); }
  [[nodiscard]] CpuTime CpuAway() const { return usage_.Cpu(); }
  // Time spent running or runnable on the current node; 0 if unknown.
  [[nodiscard]] Nanos BusyAway() const { return usage_.Busy(); }
  // Time since the last usage report.
  [[nodiscard]] Nanos CpuAwayAge() const { return usage_.CpuAge(); }
  [[nodiscard]] std::map<std::string, CpuTime> CpuByNode() const {
    return usage_.CpuByNode(Where());
  }

 private:
  using State = placement::Machine::State;

  // ---- deputy_placement.cc: actions of the placement machine ----
  // Runs all actions of an event before the next event is processed, even if an
  // action raises that event.
  void Feed(placement::Event event);
  void Do(const placement::Depart& depart);
  void Do(const placement::Return& back);
  void Do(const placement::GoOn& go_on);
  void Do(const placement::TraceToEntry& trace);
  void Do(const placement::TraceToExec& trace);
  void Do(const placement::EndTrace& end);
  void Do(const placement::TraceCall& trace);
  void Do(const placement::WatchChildren& watch);
  void Do(const placement::LetRun& let_run);
  void Do(const placement::LetBegin& let_begin);
  void Do(const placement::StartTimer& start);
  void Do(const placement::StopTimer& stop);
  void Do(const placement::Answer& answer);
  void Do(const placement::WarnStartsAtHome& tell);
  void Do(const placement::WarnCannotReturn& tell);
  void LeaveHome();
  void SendChildren();
  [[nodiscard]] placement::Moved MeasureMove() const;
  void AbortDeparture(const std::string& reason, placement::Obstacle obstacle);
  // Registers `moved` as the pending request. If another one is pending, calls
  // `moved` with a refusal and returns false.
  bool RegisterRequest(OnMoved moved);
  void CreateTracedRun(HostPid thread, TracedRun::Until until);
  void OnTracedRunDone(TracedRun::Result result);
  [[nodiscard]] bool IsMirroringExit() const {
    return placement_.state() == State::kEnding;
  }
  [[nodiscard]] bool Ended() const {
    return placement_.state() == State::kEnded;
  }

  // ---- deputy_links.cc, deputy_moves.cc: links and migrations ----
  // Opens a link to the node in `next_`.
  void OpenSession(std::unique_ptr<RemoteLink>& session,
                   RemoteLink::FirstImage first,
                   std::function<void(Status)> then);
  RemoteLink::Hooks HooksOf(const std::string& node,
                            std::function<void(Status)> opened);
  void AskForDirectories(const RemoteLink& session, std::function<void()> then);
  // Returns true unless `node` is the peer of the process's primary link.
  [[nodiscard]] bool IsOther(const std::string& node) const;
  void PrepareOnward();
  void AbortOnward(const std::string& reason, placement::Obstacle obstacle);
  Status OnOnwardReady(std::span<const std::byte> payload);
  void ReturnWithBulk();
  [[nodiscard]] bool NeedsDetour(const std::string& node) const;
  void MoveViaHome(const std::string& node, const std::string& reason,
                   OnMoved moved);
  void MoveDirectly(const std::string& node, const std::string& reason,
                    OnMoved moved);
  void LeaveNode();
  // Marks the current or upcoming migration as urgent: the process is blocked
  // until it completes.
  void MarkUrgent();
  void BeginMove();
  void OnMoveFinished(const migration::Finished& finished);
  void AfterMove(migration::Direction direction);
  void AfterFailedMove(migration::Direction direction);
  void BecomeAway();
  void SwitchSessions();
  void LetRun();

  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void TakeFrame(const proto::FrameHeader& header,
                 std::span<const std::byte> payload);
  Status OnCall(HomeThread& thread, const proto::FrameHeader& header,
                std::span<const std::byte> payload);
  Status HandleFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  Status OnExit(std::span<const std::byte> payload);
  void ReportLoss(const std::string& why);
  void MirrorExit(const wire::Exit& exit);

  [[nodiscard]] std::vector<HostPid> TracedThreads() const;
  bool PollThreads(const std::vector<HostPid>& threads);
  void OnStop(HostPid thread, const Stop& stop);
  void LetGo(HostPid thread, int signal);
  void OnStopAtHome(const Tracee& tracee, const Stop& stop);
  void WatchWaits();
  void EndWaits();
  void OnHeldStop(const Tracee& tracee, const Stop& stop);
  void OnThreadEnded(HostPid thread);
  void AddThread(const StandInThread& thread);
  void AwaitOffer(HomeThread& thread, bool& is_dequeued);
  CallServer::Hooks CallHooks();
  void SendReply(std::uint64_t id, const supervisor::CallReply& reply);
  HomeSignals::Hooks SignalHooks();

  // ---- deputy_lifecycle.cc ----
  Status OnLifecycleRequest(std::span<const std::byte> payload);
  void SendLifecycleReply(std::uint64_t request, std::int64_t result);
  void AnswerComeHome(std::uint64_t request, const std::string& reason);
  Status BeginThread(HomeThread& by, const wire::LifeRequest& request);
  void OnThreadCreated(std::uint64_t request, std::int64_t result,
                       std::uint64_t mask);
  Status Execute(HomeThread& by, const wire::LifeRequest& request);
  Status BeginProcess(HomeThread& by, const wire::LifeRequest& request);
  struct ForkInfo {
    std::uint64_t request = 0;
    std::uint64_t flags = 0;  // CLONE_* flags
    std::uint64_t mask = 0;   // signal mask of the forking thread
    int pid_fd = -1;
  };
  Status InitAsChild(const Deputy& parent, const ForkInfo& birth);
  Status EndUnborn(HomeThread& by, const wire::LifeRequest& request);
  void OnNotExecuted(std::uint64_t request, std::int64_t result);
  void OnExecuted();

  void AwaitLeaderExit();
  void WatchEnd();
  void ReapUnknown();
  Status OnComeHome(std::span<const std::byte> payload);
  Status OnUsage(std::uint64_t passed, std::span<const std::byte> payload);
  Status OnFileFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  void MonitorFiles();
  // Reports an error that the process never saw to the job, unless `what` is
  // empty.
  void ReportDeferred(const std::string& what) const;
  bool AskForCpu();
  void SettleUsage();
  void OnOtherFrame(const proto::FrameHeader& header,
                    std::span<const std::byte> payload);
  void OnSessionLost(const std::string& node, const Error& error);
  void OnSessionBack(const std::string& node, Nanos after);
  void OnSessionClosed(const Error& error);
  void OnOtherClosed(const Error& error);
  void DropIdleSession();
  void DropOtherSession();
  void EndRemote();
  // Returns false if no link is open.
  bool SendToRemote(proto::FrameType type, std::uint64_t id = 0,
                    std::initializer_list<std::span<const std::byte>> parts = {
                        {}});
  void Transmit(proto::FrameType type,
                const google::protobuf::MessageLite& message,
                std::uint64_t id = 0);
  void Note(std::string text) override;

  // ---- deputy_memory.cc ----
  [[nodiscard]] Presence PresenceOn(const std::string& node) const override;
  void Expedite() override;
  [[nodiscard]] bool NeedsOrderThroughHome() const override {
    return !process_.open_files->why_no_dfsa().empty();
  }
  [[nodiscard]] std::span<const ImageArea> KeptAreas() const override;
  [[nodiscard]] std::optional<HostPid> Living() const override;
  // Brings the process's shared memory home before it leaves its node, then
  // calls `then`, unless the process has exited or changed state meanwhile.
  void WithMemoryHome(std::function<void()> then);

  HomeContext& context_;
  Hooks hooks_;
  HomeProcess process_;
  placement::Machine placement_;
  VisitChildren visit_children_;
  std::deque<placement::Event> events_;
  bool draining_ = false;
  std::unique_ptr<HomeMove> move_;
  std::unique_ptr<TracedRun> run_;
  HomeMove::Plan next_;  // the migration being prepared
  JobDirectories::Asker directories_asked_;

  HostPid exec_thread_{};  // the thread that will call execve
  // The thread whose execve the stand-in is executing.
  std::optional<HostPid> executing_;

  // Callback of the pending migration request.
  OnMoved moved_;
  Nanos asked_{};
  std::uint64_t sent_ = 0;  // bytes sent by the last migration

  Timer placement_timer_;
  Timer leader_timer_;
  Timer end_timer_;
  Later poll_agents_{context_.loop};
  Timer wait_timer_;
  Later later_;
  int exit_polls_left_ = 0;  // remaining polls
  AwayUsage usage_;
  FdTableCache fd_table_;
  std::shared_ptr<const ChangeMonitor::Probe> kept_probe_;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
};

}  // namespace ssi

#endif  // SSI_DEPUTY_DEPUTY_H_
