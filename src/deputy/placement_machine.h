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

namespace ssi::placement {

// Why a process that is away has to be at home.
struct Need {
  // The system call that it makes there, to go back afterwards; none: it stays.
  std::optional<int> call;
  HostPid thread{};      // that makes the call
  std::string reason;    // for people
  bool returns = false;  // without a call: it goes back all the same
};

// What keeps a process where it is.
enum class Obstacle : std::uint8_t {
  kProcess,  // it cannot leave now, wherever to
  kNode,     // the node that it was to go to; others may take it
  kAnother,  // one that is on its way to that node: over in a moment
};

// ---- what happens -----------------------------------------------------------

// It is to go to `node`: who asks gets one Answer.
struct Asked {
  std::string node;
  std::string reason;
};
// A new program, in its stop after the exec, is to compute on `node`.
struct Begun {
  std::string node;
};
// Its parent has made it on `node`, and there it computes. Its programs begin
// at home.
struct Born {
  std::string node;
};
// The program that it executes next is to compute on `node`, home too; empty:
// it is not to move for that after all.
struct Chosen {
  std::string node;
};
// It is traced until then.
struct Traced {};
// A traced run at home is over: it is in a stop...
struct RunOver {};
// ...or runs untraced, because it has privilege of its own.
struct LetGo {};
// The node where it is has reached the one that it is to go on to.
struct Reached {};
// GO is about to be said to that one.
struct Switched {};
// The move has ended: it is there.
struct Moved {};
// It is where it was, or nothing was begun.
struct Stayed {
  std::string reason;
  Obstacle obstacle = Obstacle::kProcess;
};
// It cannot leave before something happens, after which CanLeave comes.
struct NotNow {
  std::string reason;
};
struct CanLeave {};
// It waits there for `need`, `away` after it came.
struct Needed {
  Need need;
  Nanos away{};
};
struct TimeUp {};
// The stand-in executes a program for it: that works, `away` after it came
// there, or it does not.
struct Executing {};
struct Executed {
  Nanos away{};
};
struct NotExecuted {};
// The remote has ended, and the stand-in is ended in the same way.
struct EndsThere {};
// Its node is gone with it: it is to be killed here.
struct Lost {
  std::string reason;
};
struct Ended {};

using Event =
    std::variant<Asked, Begun, Born, Chosen, Traced, RunOver, LetGo, Reached,
                 Switched, Moved, Stayed, NotNow, CanLeave, Needed, TimeUp,
                 Executing, Executed, NotExecuted, EndsThere, Lost, Ended>;

// ---- what is to be done -----------------------------------------------------

struct Depart {
  std::string node;
  std::string reason;
};
// With what it needs there, where that is why.
struct Return {
  std::string reason;
  std::optional<Need> need;
};
// From one node away to another.
struct GoOn {
  std::string node;
  std::string reason;
};
// Up to the entry point of its program.
struct TraceToEntry {};
// Until it executes another program, and to its entry point; Traced is to come,
// or Stayed.
struct TraceToExec {};
// It executes none: its run is over at its next stop.
struct EndTrace {};
// Until that call is over.
struct TraceCall {
  Need need;
};
// At home it goes on as if nobody looked.
struct LetRun {};
// The same, of a new program in its stop after the exec.
struct LetBegin {};
// TimeUp is to come; only one runs.
struct StartTimer {
  Nanos time{};
};
struct StopTimer {};
// For who has asked, if somebody has. At most one comes of an event.
struct Answer {
  enum class Outcome : std::uint8_t { kMoved, kStayed, kLost, kEnded };
  Outcome outcome{};
  std::string reason{};
  Obstacle obstacle = Obstacle::kProcess;
};
// For its user: it was to begin elsewhere, and does not; nobody asks `--on` for
// a result.
struct TellOfStart {
  std::string reason;
};
// For its user: it waits for home, and cannot come.
struct TellOfWait {
  std::string need;
  std::string reason;
};

using Action = std::variant<Depart, Return, GoOn, TraceToEntry, TraceToExec,
                            EndTrace, TraceCall, LetRun, LetBegin, StartTimer,
                            StopTimer, Answer, TellOfStart, TellOfWait>;
using Actions = std::vector<Action>;

// Where one process of the job is to be, and what is done for that: the life
// around its moves. A move itself is migration/home_machine.h.
//
// It is at home, away, on the way between, at home for one call, or led to the
// entry point of a program that is to begin elsewhere. One that comes home for
// a call goes back to where it belongs. A program begins where its process
// belongs; a process that was born away belongs there, and its programs at
// home. The tests lead it through random lives in which everything fails at
// times.
//
// Owner:      the deputy, as long as the process is known.
// Threads:    none of its own; a plain value.
// Invariants: one move, traced run or wait at a time. What it needs of home is
//             kept until it is there, whatever fails meanwhile.
class Machine {
 public:
  enum class State : std::uint8_t {
    kHome,       // runs as any process
    kExpecting,  // traced until it executes a program that is to begin
                 // elsewhere
    kBeginning,  // a new program, on the way to its entry point
    kDeparting,
    kAway,
    kExecuting,  // away, until the stand-in has executed a program or not
    kReturning,
    kReaching,  // its node connects to the one that it is to go on to
    kMovingOn,
    kVisiting,  // home for a call, until that is over
    kResting,   // home after such a call, because it comes again and again
    kEnding,    // as its remote has
    kLost,      // with its node
    kEnded,
  };

  explicit Machine(std::string home)
      : home_(std::move(home)), at_(home_), place_(home_) {}

  [[nodiscard]] Actions On(const Event& event);

  [[nodiscard]] State state() const { return state_; }
  // Where it belongs: one that is at home for a call goes back there.
  [[nodiscard]] const std::string& place() const { return place_; }
  // It moves, or is led through something at home, and will soon be able to
  // move.
  [[nodiscard]] bool IsUnderWay() const;
  // It is at home, and on its way to where it belongs.
  [[nodiscard]] bool Visits() const;
  // Nothing is done for it or with it any more.
  [[nodiscard]] bool IsOver() const;

  using Rule = RuleOf<Machine, Event, Actions>;
  // What it takes in which state.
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
  void MovedToItsEnd(const Moved& moved, Actions& out);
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
  void OnEndsThere(const EndsThere& ends, Actions& out);
  void OnLost(const Lost& lost, Actions& out);
  void OnEnded(const Ended& ended, Actions& out);

  // For which it leaves home.
  enum class Cause : std::uint8_t { kAsked, kAtStart, kBack };
  void Leave(const std::string& node, Cause cause, std::string reason,
             Actions& out);
  void BeHome(Actions& out);
  // Home, if it waits for that.
  void MeetNeed(Actions& out);
  // It is to make a call at home, so long after it went away.
  void ComeAgain(Nanos away);
  // It executes another program.
  void BelongToNext();

  std::string home_;
  State state_ = State::kHome;
  std::string at_;     // where it is
  std::string place_;  // where it belongs
  std::string to_;     // where a move leads
  // Where the program that it executes next belongs, if not there, too.
  std::optional<std::string> next_;
  Cause cause_ = Cause::kAsked;
  std::optional<Need> need_;  // not met yet
  bool for_need_ = false;     // kReturning
  int failures_ = 0;          // to meet it
  Nanos again_{};             // before the next attempt
  Nanos rest_{};  // after a call, before it goes back; grows while it comes
                  // home at once
  Nanos recall_rest_{};  // the same after a need that returns
};

[[nodiscard]] const char* NameOf(Machine::State state);

}  // namespace ssi::placement

#endif  // SSI_DEPUTY_PLACEMENT_MACHINE_H_
