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
#include "proto/session.pb.h"
#include "stand_in/traced_run.h"

namespace ssi {

// The object in the home supervisor that serves one process of the job, from
// its first move on: keeps it at home as a stand-in while it is away, carries
// out what it forwards, and does what its placement machine decides.
//
// Owner:      the job, until the process has ended.
// Threads:    the tracer's.
// Invariants: the process is untraced whenever it runs freely at home; at most
//             one move is under way.
class Deputy final : private MemoryUser {
 public:
  struct Hooks {
    // It stopped or went on by job control while it was away or traced.
    std::function<void(int signal)> stopped;
    std::function<void()> continued;
    // It is lost, for this reason, and is to be killed at home.
    std::function<void(const std::string& reason)> lost;
    // It runs on, or has ended well, and does not know that its work is
    // spoiled.
    std::function<void(const std::string& reason)> spoiled;
    // Something that listings show has changed.
    std::function<void()> changed;
    // It has moved, or was to.
    std::function<void(const Hop&)> moved;
    // One of its calls is about the memory of another process, which may be
    // away: that comes home before `then`. False where it need not.
    std::function<bool(HostPid other, std::function<void()> then)> bring_home;
    // It has a child, which is to have a deputy, too.
    std::function<Deputy&(HostPid child)> born;
    // One of its forwarded calls has sent a signal, and is answered next.
    std::function<void(HostPid sender, Task receiver)> signalled;
  };
  struct MoveResult {
    migration::Outcome outcome = migration::Outcome::kStayed;
    std::string reason{};  // for people
    wire::Refusal refusal = wire::REFUSAL_NONE;
    double milliseconds = 0;
    std::uint64_t bytes = 0;  // that were sent
  };
  using OnMoved = std::function<void(const MoveResult&)>;

  Deputy(HomePlaces& places, HostPid pid, std::string command, Hooks hooks);
  ~Deputy();
  Deputy(const Deputy&) = delete;
  Deputy& operator=(const Deputy&) = delete;
  Deputy(Deputy&&) = delete;
  Deputy& operator=(Deputy&&) = delete;

  // Moves it to `node`, or home where that is home's name. `moved` comes once.
  void Move(const std::string& node, const std::string& reason, OnMoved moved);
  // One that is under way, unless it is committed; who has asked hears why.
  void GiveUpMove(const std::string& reason);
  // The program that its thread `thread` executes next begins on `node`, or
  // where it is if that is empty. `moved` comes as soon as that is settled.
  void PlaceNextProgram(HostPid thread, const std::string& node, OnMoved moved);
  // A program that was started traced and is at PTRACE_EVENT_EXEC: goes to
  // `node` at its entry point.
  void PlaceAtEntry(const std::string& node);

  // Passes on at once a signal that the thread `sender` has just sent to this
  // process's thread `receiver`, or to any of them if that is 0.
  void OfferSentSignal(HostPid sender, HostPid receiver);
  // Looks for stops and ends of its threads; true where the process has ended
  // and is to be reaped.
  bool PollStops();
  // It has ended, and will be reaped.
  void OnEnded();
  // The waiter has seen a call end.
  void OnAlarm();
  // Whether this thread traces any of it now, on its way to another node
  // included.
  [[nodiscard]] bool Traced() const {
    return run_ != nullptr || process_.Lingers() ||
           process_.stand_in.has_value();
  }

  // Its threads at home that are traced for a wait are let go. Adds what they
  // waited for, and until when, for who can see to it.
  void LetGoOfWaits(std::map<HostPid, WaitLeft>& waits);

  [[nodiscard]] bool Away() const { return process_.Away(); }
  [[nodiscard]] bool Moving() const { return move_ != nullptr; }
  // A move of it is asked for or under way, or it is OnItsWay.
  [[nodiscard]] bool Unsettled() const {
    return moved_ || Moving() || OnItsWay();
  }
  // What its shared memory costs it where it is, in words; or nothing.
  [[nodiscard]] std::string HowItTouches() const;
  // How much of it is there, while it moves.
  [[nodiscard]] std::string HowFar() const {
    return move_ ? move_->HowFar() : "";
  }
  [[nodiscard]] std::string Where() const;
  // Where it is to be: of one that is at home for a call, where it goes back.
  [[nodiscard]] std::string Place() const;
  // It comes home for a call, makes it or goes back, and can soon be moved.
  [[nodiscard]] bool OnItsWay() const;
  [[nodiscard]] std::optional<std::string> WhyNotMovable() const;
  [[nodiscard]] HostPid pid() const override { return process_.pid; }
  [[nodiscard]] const std::string& command() const { return process_.command; }
  [[nodiscard]] const History& history() const { return process_.history; }
  // Of the visit that is under way too:
  [[nodiscard]] std::map<int, std::uint64_t> HomeCalls() const;
  [[nodiscard]] AwayCallCounts AwayCalls() const;
  // Of its own, where it computes, as last reported.
  [[nodiscard]] std::uint64_t MemoryAway() const { return usage_.memory(); }
  [[nodiscard]] CpuTime CpuAway() const { return usage_.Cpu(); }
  // For how long it computed or waited for a CPU where it is now; 0: not known.
  [[nodiscard]] Nanos BusyAway() const { return usage_.Busy(); }
  // Since they were reported.
  [[nodiscard]] Nanos CpuAwayAge() const { return usage_.CpuAge(); }
  [[nodiscard]] std::map<std::string, CpuTime> CpuByNode() const {
    return usage_.CpuByNode(Where());
  }

 private:
  using State = placement::Machine::State;

  // ---- deputy_placement.cc: what the machine asks for ----
  // What an event brings is done before the next one is looked at, also where
  // one causes the other.
  void Feed(placement::Event event);
  void Do(const placement::Depart& depart);
  void Do(const placement::Return& back);
  void Do(const placement::GoOn& go_on);
  void Do(const placement::TraceToEntry& trace);
  void Do(const placement::TraceToExec& trace);
  void Do(const placement::EndTrace& end);
  void Do(const placement::TraceCall& trace);
  void Do(const placement::LetRun& let_run);
  void Do(const placement::LetBegin& let_begin);
  void Do(const placement::StartTimer& start);
  void Do(const placement::StopTimer& stop);
  void Do(const placement::Answer& answer);
  void Do(const placement::TellOfStart& tell);
  void Do(const placement::TellOfWait& tell);
  void LeaveHome();
  void GiveUpDeparture(const std::string& reason,
                       placement::Obstacle obstacle);
  // False, and `moved` has heard it, where somebody waits for an answer.
  bool TakeAsker(OnMoved moved);
  void MakeRun(HostPid thread, TracedRun::Until until);
  void OnTracedRunDone(TracedRun::Result result);
  [[nodiscard]] bool EndsLikeRemote() const {
    return placement_.state() == State::kEnding;
  }
  [[nodiscard]] bool Ended() const {
    return placement_.state() == State::kEnded;
  }

  // ---- deputy_moves.cc: one move ----
  // To the node of `next_`.
  void OpenSession(std::unique_ptr<RemoteLink>& session, RemoteLink::FirstImage first,
                   std::function<void(Status)> then);
  RemoteLink::Hooks HooksOf(const std::string& node,
                         std::function<void(Status)> opened);
  void AskForDirectories(const RemoteLink& session, std::function<void()> then);
  // Not of the process's own session.
  [[nodiscard]] bool IsOther(const std::string& node) const;
  void PrepareOnward();
  void GiveUpOnward(const std::string& reason, placement::Obstacle obstacle);
  Status OnOnwardReady(std::span<const std::byte> payload);
  void ReturnWithBulk();
  [[nodiscard]] bool NeedsDetour(const std::string& node) const;
  void MoveViaHome(const std::string& node, const std::string& reason,
                   OnMoved moved);
  void MoveDirectly(const std::string& node, const std::string& reason,
                    OnMoved moved);
  void LeaveNode();
  // It waits for the end of the move that is under way, or being prepared.
  void NeedSoon();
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
  void EndLike(const wire::Exit& exit);

  [[nodiscard]] std::vector<HostPid> TracedThreads() const;
  void OnStop(HostPid thread, const Stop& stop);
  void LetGo(HostPid thread, int signal);
  void OnStopAtHome(const Tracee& tracee, const Stop& stop);
  void WatchWaits();
  void EndWaits();
  void OnHeldStop(const Tracee& tracee, const Stop& stop);
  void OnThreadEnded(HostPid thread);
  void AddThread(const StandInThread& thread);
  void AwaitOffer(HomeThread& thread);
  CallServer::Hooks CallHooks();
  void SendReply(std::uint64_t id, const supervisor::CallReply& reply);
  HomeSignals::Hooks SignalHooks();

  // ---- deputy_life.cc ----
  Status OnLife(std::span<const std::byte> payload);
  void AnswerLife(std::uint64_t request, std::int64_t result);
  void AnswerComeHome(std::uint64_t request, const std::string& reason);
  Status BeginThread(HomeThread& by, const wire::LifeRequest& request);
  void OnThreadMade(std::uint64_t request, std::int64_t result,
                    std::uint64_t mask);
  Status Execute(HomeThread& by, const wire::LifeRequest& request);
  Status BeginProcess(HomeThread& by, const wire::LifeRequest& request);
  struct Birth {
    std::uint64_t request = 0;
    std::uint64_t flags = 0;  // what it shares with its parent
    std::uint64_t mask = 0;   // of the thread that made it
    int pid_fd = -1;
  };
  Status BeBorn(const Deputy& parent, const Birth& birth);
  Status EndUnborn(HomeThread& by, const wire::LifeRequest& request);
  void OnNotExecuted(std::uint64_t request, std::int64_t result);
  void OnExecuted();

  void AwaitLeaderEnd();
  void WatchEnd();
  void ReapUnknown();
  Status OnComeHome(std::span<const std::byte> payload);
  Status OnUsage(std::uint64_t passed, std::span<const std::byte> payload);
  Status OnFileFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  void MonitorFiles();
  // `what` a process does not know, if anything, its job is told.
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
  // False where nobody is there to hear it.
  bool SendToRemote(proto::FrameType type, std::uint64_t id = 0,
                    std::initializer_list<std::span<const std::byte>> parts = {
                        {}});
  void Transmit(proto::FrameType type,
                const google::protobuf::MessageLite& message,
                std::uint64_t id = 0);
  void Note(std::string text) override;

  // ---- deputy_memory.cc ----
  [[nodiscard]] Presence WayTo(const std::string& node) const override;
  void Expedite() override;
  [[nodiscard]] bool NeedsOrderThroughHome() const override {
    return !process_.open_files->why_no_dfsa().empty();
  }
  [[nodiscard]] std::span<const ImageArea> KeptAreas() const override;
  [[nodiscard]] std::optional<HostPid> Living() const override;
  // Before it leaves its camp; not if it has ended by then.
  void WithMemoryHome(std::function<void()> then);

  HomePlaces& places_;
  Hooks hooks_;
  HomeProcess process_;
  placement::Machine placement_;
  std::deque<placement::Event> events_;
  bool draining_ = false;
  std::unique_ptr<HomeMove> move_;
  std::unique_ptr<TracedRun> run_;
  HomeMove::Plan next_;  // the move that is being prepared
  JobDirectories::Asker directories_asked_;

  HostPid next_by_{};  // the thread that executes the program to come
  // The thread whose execve the stand-in makes.
  std::optional<HostPid> executing_;

  // Who has asked for a move.
  OnMoved moved_;
  Nanos asked_{};
  std::uint64_t sent_ = 0;  // by the move that has just ended

  Timer placement_timer_;
  Timer leader_timer_;
  Timer end_timer_;
  Later poll_agents_{places_.loop};
  Timer wait_timer_;
  Later later_;
  int end_looks_ = 0;  // that are left
  AwayUsage usage_;
  std::shared_ptr<const ChangeMonitor::Probe> kept_probe_;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
};

}  // namespace ssi

#endif  // SSI_DEPUTY_DEPUTY_H_
