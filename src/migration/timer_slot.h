// Tracks the single timer that a migration state machine may have running, and
// emits the actions that start and stop it. Used by HomeMachine and
// SourceMachine.
#ifndef SSI_MIGRATION_TIMER_SLOT_H_
#define SSI_MIGRATION_TIMER_SLOT_H_

#include <optional>
#include <string>

#include "migration/actions.h"

namespace ssi::migration {

// Owner:      a state machine, by value.
// Invariants: each StartTimer is paired with a StopTimer unless the timer
//             fires. Start() stops the previous timer.
class TimerSlot {
 public:
  void Start(TimerKind kind, Nanos limit, Actions& out) {
    Stop(out);
    running_ = kind;
    out.push_back(StartTimer{kind, limit});
  }
  void Stop(Actions& out) {
    if (running_) {
      out.push_back(StopTimer{*running_});
      running_.reset();
    }
  }
  // Records that the timer fired. Returns false if `kind` is not running, which
  // happens when its expiry raced with Stop().
  [[nodiscard]] bool Fired(TimerKind kind) {
    if (running_ != kind) {
      return false;
    }
    running_.reset();
    return true;
  }
  [[nodiscard]] std::optional<TimerKind> running() const { return running_; }

 private:
  std::optional<TimerKind> running_;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_TIMER_SLOT_H_
