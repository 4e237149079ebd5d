// State machine of a migration's target role: it receives the image, rebuilds
// the process, and starts it when home sends GO. It does no I/O; Mover drives
// it. See messages.h for the protocol.
#ifndef SSI_MIGRATION_TARGET_MACHINE_H_
#define SSI_MIGRATION_TARGET_MACHINE_H_

#include <cstdint>
#include <span>
#include <string>

#include "base/ids.h"
#include "migration/actions.h"
#include "migration/events.h"
#include "migration/transitions.h"

namespace ssi::migration {

// Owner:      the guest supervisor that receives ASK, or the deputy; one per
//             migration, until Finished.
// Threads:    none of its own; a plain value.
// Invariants: StartHere only follows GO. GO is only valid after READY, and
//             never after FAILED. Exactly one Finished follows ASK. There is no
//             timer: home decides when to abort, or the watchdog if home is
//             lost.
// Errors:     a message that matches no rule is a protocol error: before GO the
//             copy is discarded and home is notified; after GO it is logged.
class TargetMachine {
 public:
  enum class State : std::uint8_t {
    kIdle,        // before ASK
    kChecking,    // the node decides whether to admit the process
    kReceiving,   // ACCEPT is sent; receiving the image
    kRebuilding,  // the image has arrived
    kReady,       // READY is sent; waits for GO
    kStarting,    // GO received: the process runs here or nowhere
    kDone,
  };

  explicit TargetMachine(MoveId move) : move_(move) {}

  [[nodiscard]] Actions On(const Event& event);

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] std::string Describe() const;
  // Returns the transition table.
  [[nodiscard]] static std::span<const Rule<TargetMachine>> Rules();

 private:
  void OnAsk(const Ask& ask, Actions& out);
  void OnAdmitted(const Admitted& admitted, Actions& out);
  void OnRejected(const Rejected& rejected, Actions& out);
  void OnImageArrived(const ImageArrived& arrived, Actions& out);
  void OnRebuilt(const Rebuilt& rebuilt, Actions& out);
  void OnGo(const Go& go, Actions& out);
  void OnStarted(const Started& started, Actions& out);
  void OnStartFailed(const StepFailed& failed, Actions& out);
  void OnStepFailed(const StepFailed& failed, Actions& out);
  void OnAbort(const Abort& abort, Actions& out);
  void OnLinkLost(const LinkLost& lost, Actions& out);
  void OnLinkLostAfterGo(const LinkLost& lost, Actions& out);
  void OnWatchdog(const WatchdogEnded& ended, Actions& out);
  void OnWatchdogAfterGo(const WatchdogEnded& ended, Actions& out);

  void Unexpected(const Event& event, Actions& out);
  void Ignore(const Event& event, Actions& out);
  // Discards everything; SendFailed also sends FAILED to home.
  void Discard(Outcome outcome, const std::string& reason, Actions& out);
  void SendFailed(Outcome outcome, const std::string& reason, Actions& out);
  void Finish(Outcome outcome, std::string reason, Actions& out);

  MoveId move_;
  State state_ = State::kIdle;
};

[[nodiscard]] const char* NameOf(TargetMachine::State state);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_TARGET_MACHINE_H_
