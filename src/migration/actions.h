// Actions: the outputs of the three migration state machines. The driver
// (migration_driver.h) executes the actions of one event in order, and reports
// the completion of asynchronous actions with an event (events.h).
//
// Rules for a driver:
// * A Send to a role in the same process is queued, and delivered after the
//   current list of actions, never from inside it.
// * Messages sent on a lost link are dropped.
// * "-> X or StepFailed" means that exactly one of these events follows, unless
//   ResumeHere, DestroyCopy or DiscardRebuild cancels the work first. A
//   completion that was already in flight is then ignored.
// * A machine may be deleted only after its own Finished: on a departure, home
//   finishes before the local source has read DESTROY. Events for a deleted
//   machine are recognized by their MoveId and dropped.
// * A node may have been suspended (CLOCK_BOOTTIME shows it). Before StartHere
//   and ResumeHere on a remote node, check whether the watchdog has expired,
//   and report that first.
//
// Owners of the machines:
//   departure  The deputy has HomeMachine and SourceMachine(kHere). The target
//              node has TargetMachine from ASK on.
//   return     The deputy has HomeMachine and TargetMachine, created with the
//              request. The guest supervisor has SourceMachine(kElsewhere)
//              from FREEZE on.
//   onward     Only HomeMachine is at home; the others are kElsewhere.
//
// Home's Finished ends the migration:
//   kMoved   The deputy resumes normal operation for the new location (remote,
//            or home after a return). That includes handling a stand-in that
//            was killed in the meantime.
//   kStayed  The deputy resumes normal operation for the old location.
//   kEnded   The exit is reported as usual. A remote that still runs without
//            its stand-in is killed as usual.
//   kLost    The stand-in, or the remains of the process at home, is killed.
//            The user is shown the reason; the exit status is 125.
#ifndef SSI_MIGRATION_ACTIONS_H_
#define SSI_MIGRATION_ACTIONS_H_

#include <string>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "migration/events.h"
#include "migration/messages.h"

namespace ssi::migration {

// ---- any role ---------------------------------------------------------------

struct Send {
  Role to{};
  Message message;
};
// -> TimerFired, unless stopped.
struct StartTimer {
  TimerKind kind{};
  Nanos limit{};
};
struct StopTimer {
  TimerKind kind{};
};
// Logs an unexpected event that was ignored.
struct Note {
  std::string text;
};
// The last action of a machine, emitted exactly once by each that took part.
// Home's ends the migration; the outcome of the others is only their local
// view.
struct Finished {
  Outcome outcome{};
  std::string reason;
  // Set by home only: kTarget if the target refused the process or failed.
  Role by = Role::kHome;
};

// ---- home -------------------------------------------------------------------

// Has the source pre-copy memory while the process runs
// (migration/memory/pre_copy.h), at most until home finishes. -> PreCopied or
// StepFailed.
struct StartPreCopy {};
// The commit point: the process is now at the target, whatever happens, and
// syscalls and signals are routed accordingly. Emitted just before GO is sent.
struct RecordLocation {};
// Close the connection to this role's node with linger 0; no LinkLost follows.
struct BreakLink {
  Role peer{};
  std::string reason;
};
// Reject a second migration request.
struct RefuseMove {
  MoveId move{};
  std::string reason;
};
// Tell the user that the migration can no longer be aborted.
struct RefuseAbort {
  std::string reason;
};

// ---- source -----------------------------------------------------------------

// Stop all threads. -> Frozen, StepFailed or ProcessDied.
struct FreezeProcess {};
// -> HomeCallsSettled or StepFailed; at once if the process is at home.
struct CancelHomeCalls {};
// -> ImageSent or StepFailed.
struct SendImage {
  std::string route;
};
// Resume the process here, however far the freeze had progressed.
struct ResumeHere {
  std::string reason;
};
// The source is home and the process now runs remotely: turn the frozen copy
// into its stand-in.
struct EmptyStandIn {};
// Destroy the frozen copy. If the source is home, this kills the process
// itself.
struct DestroyCopy {
  std::string reason;
};

// ---- target -----------------------------------------------------------------

// Check version, CPU features, memory and policy. -> Admitted or Rejected.
struct CheckAsk {
  Ask ask;
};
// -> ImageArrived or StepFailed. The rebuild may overlap with the transfer.
struct ReceiveImage {};
// -> Rebuilt or StepFailed. StepFailed may also follow later, if the rebuilt
// process dies before StartHere.
struct BeginRebuild {};
// Let the process run. -> Started or StepFailed.
struct StartHere {};
// Free everything that was received, rebuilt, or reserved for the ASK. If the
// target is home, empty the stand-in again.
struct DiscardRebuild {
  std::string reason;
};

using Action =
    std::variant<Send, StartTimer, StopTimer, Note, Finished, RecordLocation,
                 BreakLink, RefuseMove, RefuseAbort, FreezeProcess,
                 CancelHomeCalls, SendImage, ResumeHere, EmptyStandIn,
                 DestroyCopy, CheckAsk, ReceiveImage, BeginRebuild, StartHere,
                 DiscardRebuild, StartPreCopy>;
using Actions = std::vector<Action>;

// For logs.
[[nodiscard]] std::string Describe(const Action& action);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_ACTIONS_H_
