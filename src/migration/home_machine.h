// State machine of the home role, the coordinator of a migration's two-phase
// commit: it asks the target, has the source frozen, commits and reports the
// outcome. It does no I/O; Mover drives it for the deputy. See messages.h for
// the protocol.
#ifndef SSI_MIGRATION_HOME_MACHINE_H_
#define SSI_MIGRATION_HOME_MACHINE_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/ids.h"
#include "migration/actions.h"
#include "migration/events.h"
#include "migration/limits.h"
#include "migration/timer_slot.h"
#include "migration/transitions.h"

namespace ssi::migration {

// Which of the roles are at home.
enum class Direction : std::uint8_t {
  kDeparture,  // the source
  kReturn,     // the target
  kOnward,     // neither: from one remote node to another
};

struct Move {
  MoveId id{};
  Direction direction{};
  std::string source;  // node names, for messages
  std::string target;
  Nanos grace = kGracePeriod;  // clamped by BoundedGrace()
};

// If a connection breaks before GO, the migration is aborted at once and the
// process resumes at the source; ABORT is delivered on the next connection.
// After GO the migration is committed: home has recorded the new location and
// waits for RUNNING on the next connection, and only then empties a stand-in. A
// return takes its irreversible steps (queueing in the stand-in the signals
// that were accepted remotely) only after HELD, immediately before GO.
//
// Between two remote nodes the image travels directly:
//
//             home: deputy, stand-in
//              |  RemoteLink   |  RemoteLink
//    syscalls, |               |    ASK, READY, GO,
//    FREEZE,   |               |    syscalls after GO
//    HELD      v               v
//             B ===== image ===> C
//
// Home announces a remote process to C, and gives B the address and a key that
// is valid for this one image. B connects while the process still runs
// (bulk_client.h). From the freeze until GO, signals are held at home and no
// syscall is started or answered; then the deputy's threads serve C instead of
// B. GO is sent after C has been offered the deliverable signals, so that a
// signal raised by a syscall on B is handled on C before the next instruction.
// B's copy is destroyed after RUNNING. If B cannot reach C, or C refuses, the
// process continues on B.
//
// Owner:      the deputy, one per migration, until Finished.
// Threads:    none of its own; a plain value.
// Invariants: GO is sent at most once, after READY and HELD with the same
//             checksum, and is neither preceded nor followed by ABORT. Exactly
//             one Finished follows a MoveRequested. At most one timer runs.
// Errors:     a message that matches no rule is a protocol error: before GO it
//             aborts the migration, after GO it is logged. Late events are
//             logged.
class HomeMachine {
 public:
  enum class State : std::uint8_t {
    kIdle,        // no migration requested yet
    kAsking,      // ASK is sent; nothing has changed anywhere
    kPreCopying,  // memory is being sent while the process runs
    kGathering,   // FREEZE is sent; waits for READY and HELD
    kStarting,    // GO is sent; waits for RUNNING
    kCutOff,      // source lost before GO; waits out the grace period
    kUncertain,   // target lost after GO; waits out the grace period
    kDone,
  };

  explicit HomeMachine(Move move) : move_(std::move(move)) {
    move_.grace = BoundedGrace(move_.grace);
  }

  [[nodiscard]] Actions On(const Event& event);

  [[nodiscard]] State state() const { return state_; }
  // Formats all state that affects behavior, for logs and for the simulator.
  [[nodiscard]] std::string Describe() const;
  // Returns the transition table.
  [[nodiscard]] static std::span<const Rule<HomeMachine>> Rules();

 private:
  void OnMoveRequested(const MoveRequested& request, Actions& out);
  void OnSecondRequest(const MoveRequested& request, Actions& out);
  void OnAccept(const Accept& accept, Actions& out);
  void OnRefuse(const Refuse& refuse, Actions& out);
  void OnAskLimit(const TimerFired& fired, Actions& out);
  void OnPreCopied(const PreCopied& sent, Actions& out);
  void OnPreCopyFailed(const StepFailed& failed, Actions& out);
  void OnReady(const Ready& ready, Actions& out);
  void OnHeld(const Held& held, Actions& out);
  void OnResumed(const Resumed& resumed, Actions& out);
  void OnDied(const Died& died, Actions& out);
  void OnFailed(const Failed& failed, Actions& out);
  void OnCommitLimit(const TimerFired& fired, Actions& out);
  void OnAbortRequested(const AbortRequested& request, Actions& out);
  void OnLinkLost(const LinkLost& lost, Actions& out);
  void OnProcessGone(const ProcessGone& gone, Actions& out);

  void OnRunning(const Running& running, Actions& out);
  void OnStartFailed(const Failed& failed, Actions& out);
  void OnStartLimit(const TimerFired& fired, Actions& out);
  void OnLinkLostAfterGo(const LinkLost& lost, Actions& out);
  void OnLateAbort(const AbortRequested& request, Actions& out);
  void OnGoneAfterGo(const ProcessGone& gone, Actions& out);
  void OnGraceWithoutSource(const TimerFired& fired, Actions& out);
  void OnGraceWithoutTarget(const TimerFired& fired, Actions& out);

  void Unexpected(const Event& event, Actions& out);
  // Sends ABORT to the target, if it is reachable.
  void DropTarget(const std::string& reason, Actions& out);
  // Aborts before GO, once the target has been dealt with. The source resumes
  // the process; if it is unreachable, waits out the grace period instead.
  void ReturnToSource(const std::string& reason, Actions& out);
  void TryToCommit(Actions& out);
  void AwaitEnd(State state, std::string reason, Actions& out);
  void FinishLost(const std::string& reason, Actions& out);
  void Finish(Outcome outcome, std::string reason, Actions& out);

  Move move_;
  State state_ = State::kIdle;
  TimerSlot timer_;
  std::string route_;
  std::optional<Checksum> ready_;
  std::optional<Checksum> held_;
  bool source_lost_ = false;
  bool target_lost_ = false;
  std::optional<std::string> gone_;  // why the process died, if it has
  std::string reason_;               // kCutOff, kUncertain: what happened
  Role ended_by_ = Role::kHome;
};

[[nodiscard]] const char* NameOf(HomeMachine::State state);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_HOME_MACHINE_H_
