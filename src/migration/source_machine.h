// State machine of a migration's source role: it freezes the process, sends its
// image, and holds the frozen copy until home decides. It does no I/O; Mover
// drives it. See messages.h for the protocol.
#ifndef SSI_MIGRATION_SOURCE_MACHINE_H_
#define SSI_MIGRATION_SOURCE_MACHINE_H_

#include <cstdint>
#include <span>
#include <string>

#include "base/ids.h"
#include "migration/actions.h"
#include "migration/events.h"
#include "migration/timer_slot.h"
#include "migration/transitions.h"

namespace ssi::migration {

// Owner:      the guest supervisor from FREEZE on, or the deputy; one per
//             migration, until Finished.
// Threads:    none of its own; a plain value.
// Invariants: after HELD only ABORT from home resumes the process. Exactly one
//             Finished follows FREEZE. At most one timer runs.
// Errors:     a message that matches no rule is a protocol error: before HELD
//             the process resumes and home is notified; after HELD it is
//             logged.
class SourceMachine {
 public:
  enum class State : std::uint8_t {
    kRunning,   // before FREEZE
    kFreezing,  // the threads are being stopped
    kSettling,  // frozen; home calls are being cancelled
    kSending,   // frozen; the image is being sent
    kHeld,      // frozen; HELD is sent and home decides
    kCutOff,    // home is lost; stays (partly) frozen until killed
    kDone,
  };

  SourceMachine(MoveId move, HomeIs home) : move_(move), home_(home) {}

  [[nodiscard]] Actions On(const Event& event);

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] std::string Describe() const;
  // Returns the transition table.
  [[nodiscard]] static std::span<const Rule<SourceMachine>> Rules();

 private:
  void OnFreeze(const Freeze& freeze, Actions& out);
  void OnFrozen(const Frozen& frozen, Actions& out);
  void OnFreezeLimit(const TimerFired& fired, Actions& out);
  void OnSettled(const HomeCallsSettled& settled, Actions& out);
  void OnSettleLimit(const TimerFired& fired, Actions& out);
  void OnImageSent(const ImageSent& sent, Actions& out);
  void OnStepFailed(const StepFailed& failed, Actions& out);
  void OnAbort(const Abort& abort, Actions& out);
  void OnDestroy(const Destroy& destroy, Actions& out);
  void OnDied(const ProcessDied& died, Actions& out);
  void OnDiedCutOff(const ProcessDied& died, Actions& out);
  void OnLinkLost(const LinkLost& lost, Actions& out);
  void OnWatchdog(const WatchdogEnded& ended, Actions& out);

  void Unexpected(const Event& event, Actions& out);
  void Ignore(const Event& event, Actions& out);
  // Aborts the migration unilaterally. Only allowed before HELD.
  void GiveUp(std::string reason, Actions& out);
  void Finish(Outcome outcome, std::string reason, Actions& out);

  MoveId move_;
  HomeIs home_;
  State state_ = State::kRunning;
  TimerSlot timer_;
  std::string route_;  // of the image
};

[[nodiscard]] const char* NameOf(SourceMachine::State state);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_SOURCE_MACHINE_H_
