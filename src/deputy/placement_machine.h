// The placement state machine: tracks which node a process belongs on, and
// decides when it departs, returns home for a syscall, or retries. It does no
// I/O; Deputy feeds it events and executes its actions (deputy_placement.cc).
// The protocol of a single migration is in migration/home_machine.h.
#ifndef SSI_DEPUTY_PLACEMENT_MACHINE_H_
#define SSI_DEPUTY_PLACEMENT_MACHINE_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/rule_table.h"
#include "deputy/visit_backoff.h"

namespace ssi::placement {

// The reason why a remote process must return home.
struct Need {
  // The syscall to execute at home before going back. Without one, the process
  // stays home unless `returns` is set.
  std::optional<int> call;
  HostPid thread{};      // the thread that needs home; none in a recall
  std::string reason;    // human-readable
  bool returns = false;  // go back although there is no call

  [[nodiscard]] Visit visit() const {
    if (call) {
      return Visit::kCall;
    }
    return thread == HostPid{} ? Visit::kRecall : Visit::kInstruction;
  }
};

// The cause of a refused migration.
enum class Obstacle : std::uint8_t {
  kProcess,  // the process cannot migrate anywhere now
  kNode,     // the target refuses; other nodes may accept
  kAnother,  // transient: another process is arriving on the target
};

// ---- events -----------------------------------------------------------------

// A request to migrate to `node`. Gets exactly one Answer.
struct Asked {
  std::string node;
  std::string reason;
};
// A new program, now in its exec stop, is to run on `node`.
struct Begun {
  std::string node;
  std::string reason{};  // if set, this is a request like Asked
};
// The process was forked on `node` and runs there. Programs that it executes
// start at home.
struct Born {
  std::string node;
};
// The process runs at home but belongs on `node`, and goes there when it can.
struct Assigned {
  std::string node;
  bool is_child = false;  // forked during its parent's visit: like Born
};
// The next program executed is to run on `node`, which may be home. An empty
// `node` cancels the choice.
struct Chosen {
  std::string node;
};
// TraceToExec succeeded.
struct Traced {};
// A traced run at home has finished; the process is in a ptrace stop.
struct RunOver {};
// A traced run at home ended in a detach, because the program is privileged.
struct LetGo {};
// Onward migration: the source has connected to the target.
struct Reached {};
// Onward migration: GO is about to be sent to the target.
struct Switched {};
// The migration succeeded.
struct Moved {
  Nanos downtime{};
  Nanos work{};  // the sum of Stay::work over all its stays
};
// The migration failed or never started.
struct Stayed {
  std::string reason;
  Obstacle obstacle = Obstacle::kProcess;
};
// The process cannot migrate yet. CanLeave follows when it can.
struct NotNow {
  std::string reason;
};
struct CanLeave {};
// The remote process is waiting for `need`. `away` is the time since it arrived
// on its node.
struct Needed {
  Need need;
  Nanos away{};
};
struct TimeUp {};
// The stand-in has started an execve, which then succeeds or fails. `away` is
// the time since the process arrived on its node.
struct Executing {};
struct Executed {
  Nanos away{};
};
struct NotExecuted {};
// The remote has exited, and the stand-in is made to exit the same way.
struct RemoteExited {};
// The process was lost with its node and must be killed at home.
struct Lost {
  std::string reason;
};
struct Ended {};

using Event = std::variant<Asked, Begun, Born, Assigned, Chosen, Traced,
                           RunOver, LetGo, Reached, Switched, Moved, Stayed,
                           NotNow, CanLeave, Needed, TimeUp, Executing,
                           Executed, NotExecuted, RemoteExited, Lost, Ended>;

// ---- actions ----------------------------------------------------------------

struct Depart {
  std::string node;
  std::string reason;
  bool ends_visit = false;
};
// Migrate home. `need` is set if it is the cause.
struct Return {
  std::string reason;
  std::optional<Need> need;
};
// Migrate from one remote node to another.
struct GoOn {
  std::string node;
  std::string reason;
};
// Trace the process up to its program's entry point.
struct TraceToEntry {};
// Trace the process through its next execve, up to the new entry point. Results
// in Traced or Stayed.
struct TraceToExec {};
// Cancel TraceToExec: the traced run ends at the next stop.
struct EndTrace {};
// Trace the process until the syscall in `need` completes.
struct TraceCall {
  Need need;
};
// Children that the process forks from now on are to go back with it.
struct WatchChildren {};
// Detach and let the process run at home.
struct LetRun {};
// Like LetRun, for a new program in its exec stop.
struct LetBegin {};
// Schedule TimeUp. There is only one timer.
struct StartTimer {
  Nanos time{};
};
struct StopTimer {};
// Reply to the pending request, if any. At most one per event.
struct Answer {
  enum class Outcome : std::uint8_t { kMoved, kStayed, kLost, kEnded };
  Outcome outcome{};
  std::string reason{};
  Obstacle obstacle = Obstacle::kProcess;
};
// Warn the user that a program starts at home instead of on the chosen node.
// `--on` has no requester that would receive an Answer.
struct WarnStartsAtHome {
  std::string reason;
};
// Warn the user that the process needs to return home but cannot.
struct WarnCannotReturn {
  std::string need;
  std::string reason;
};

using Action =
    std::variant<Depart, Return, GoOn, TraceToEntry, TraceToExec, EndTrace,
                 TraceCall, WatchChildren, LetRun, LetBegin, StartTimer,
                 StopTimer, Answer, WarnStartsAtHome, WarnCannotReturn>;
using Actions = std::vector<Action>;

// A process is at home, remote, migrating, at home for one syscall, or traced
// to the entry point of a program that is to start elsewhere. After a syscall
// at home it goes back to its assigned node. A new program starts on the
// assigned node too, except that the programs of a remotely forked process
// start at home. The tests drive the machine with random event sequences in
// which any step may fail.
//
// Owner:      Deputy.
// Threads:    none; a plain value.
// Invariants: one migration, traced run or wait at a time. A Need is kept until
//             the process is home, whatever fails meanwhile.
class Machine {
 public:
  enum class State : std::uint8_t {
    kHome,       // runs untraced
    kExpecting,  // traced until it execs a program to be migrated
    kBeginning,  // a new program, traced up to its entry point
    kDeparting,
    kAway,
    kExecuting,  // remote; the stand-in is in execve
    kReturning,
    kReaching,  // onward: the source is connecting to the target
    kMovingOn,
    kVisiting,  // at home for one syscall
    kResting,   // at home and untraced for a while, before it goes back
    kEnding,    // exiting the way the remote did
    kLost,      // lost with its node
    kEnded,
  };

  explicit Machine(std::string home)
      : home_(std::move(home)), at_(home_), place_(home_) {}

  [[nodiscard]] Actions On(const Event& event);

  [[nodiscard]] State state() const { return state_; }
  // The assigned node, to which the process goes back after a syscall at home.
  [[nodiscard]] const std::string& place() const { return place_; }
  // The target of the current migration.
  [[nodiscard]] const std::string& target() const { return to_; }
  // Returns whether the process is in a transient state (a migration, exec or
  // traced run) and can soon migrate again.
  [[nodiscard]] bool IsUnderWay() const;
  // Returns whether the process is at home only temporarily.
  [[nodiscard]] bool IsHomeTemporarily() const;
  // Returns whether its last attempt to go back from this visit has failed.
  [[nodiscard]] bool IsBlocked() const;
  // Returns whether it is on a visit that may last: blocked, or in a long rest.
  [[nodiscard]] bool IsKeptHome() const;
  // Returns whether the next program that it executes is to stay at home.
  [[nodiscard]] bool ExecutesAtHome() const { return next_ == home_; }
  // Describes the current visit for the user. Empty if there is none.
  [[nodiscard]] std::string DescribeVisit() const;
  // Returns whether the process is exiting, lost or gone.
  [[nodiscard]] bool IsOver() const;

  using Rule = RuleOf<Machine, Event, Actions>;
  // Returns the transition table.
  [[nodiscard]] static std::span<const Rule> Rules();

 private:
  void AskedAtHome(const Asked& asked, Actions& out);
  void AskedAtRest(const Asked& asked, Actions& out);
  void AskedWhileTraced(const Asked& asked, Actions& out);
  void AskedAway(const Asked& asked, Actions& out);
  void AskedWhileBusy(const Asked& asked, Actions& out);
  void AskedTooLate(const Asked& asked, Actions& out);
  void OnBegun(const Begun& begun, Actions& out);
  void OnBorn(const Born& born, Actions& out);
  void OnAssigned(const Assigned& assigned, Actions& out);
  void ChosenAtHome(const Chosen& chosen, Actions& out);
  void ChosenAtRest(const Chosen& chosen, Actions& out);
  void ChosenWhileExpecting(const Chosen& chosen, Actions& out);
  void ChosenWhileTraced(const Chosen& chosen, Actions& out);
  void ChosenAway(const Chosen& chosen, Actions& out);
  void ChosenWhileBusy(const Chosen& chosen, Actions& out);
  void AskedWhileExpecting(const Asked& asked, Actions& out);
  void OnTraced(const Traced& traced, Actions& out);
  void NotTraced(const Stayed& stayed, Actions& out);
  void AtEntry(const RunOver& over, Actions& out);
  void CallOver(const RunOver& over, Actions& out);
  void OnLetGo(const LetGo& let_go, Actions& out);
  void OnReached(const Reached& reached, Actions& out);
  void OnSwitched(const Switched& switched, Actions& out);
  void Departed(const Moved& moved, Actions& out);
  void Returned(const Moved& moved, Actions& out);
  void MovedOn(const Moved& moved, Actions& out);
  void MovedWhileExiting(const Moved& moved, Actions& out);
  void StayedHome(const Stayed& stayed, Actions& out);
  void StayedAway(const Stayed& stayed, Actions& out);
  void OnNotNow(const NotNow& not_now, Actions& out);
  void OnCanLeave(const CanLeave& can_leave, Actions& out);
  void OnNeeded(const Needed& needed, Actions& out);
  void NeededAway(const Needed& needed, Actions& out);
  void TryAgain(const TimeUp& time_up, Actions& out);
  void OnExecuting(const Executing& executing, Actions& out);
  void OnExecuted(const Executed& executed, Actions& out);
  void OnNotExecuted(const NotExecuted& not_executed, Actions& out);
  void Rested(const TimeUp& time_up, Actions& out);
  void OnRemoteExited(const RemoteExited& ends, Actions& out);
  void OnLost(const Lost& lost, Actions& out);
  void OnEnded(const Ended& ended, Actions& out);

  // The cause of a departure.
  enum class Cause : std::uint8_t { kAsked, kAtStart, kBack };
  void Leave(const std::string& node, Cause cause, std::string reason,
             Actions& out);
  void BeHome(Actions& out);
  // Starts a return home if a Need is pending.
  void MeetNeed(Actions& out);
  void BeginVisit(Need need, const Stay& stay, Actions& out);
  void Rest(Actions& out);
  void RestAfterRefusal(const Stayed& stayed, Actions& out);
  // Applies `next_` at an exec.
  void ApplyNextPlacement();

  std::string home_;
  State state_ = State::kHome;
  std::string at_;     // current node
  std::string place_;  // assigned node
  std::string to_;     // migration target
  // The node for the next program executed, if it differs from `place_`.
  std::optional<std::string> next_;
  std::string begun_for_;  // Begun::reason
  Cause cause_ = Cause::kAsked;
  std::optional<Need> need_;  // not met yet
  bool for_need_ = false;     // in kReturning: caused by need_
  int failures_ = 0;          // failed attempts to meet need_
  Nanos again_{};             // delay before the next attempt
  Nanos away_{};              // length of the stay that need_ ends
  Nanos work_{};              // Moved::work at the last return
  VisitBackoff backoff_;
  // The current or last visit.
  struct VisitState {
    std::string reason;
    Nanos rest{};
    std::optional<std::string> obstacle{};  // why it could not go back
  };
  VisitState visit_;
};

[[nodiscard]] const char* NameOf(Machine::State state);

}  // namespace ssi::placement

#endif  // SSI_DEPUTY_PLACEMENT_MACHINE_H_
