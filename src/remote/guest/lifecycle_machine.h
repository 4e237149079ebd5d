// State machine for a guest's life cycle: built, running, the stages of a
// freeze, and exited. It does no I/O. Used by Guest.
#ifndef SSI_REMOTE_GUEST_LIFECYCLE_MACHINE_H_
#define SSI_REMOTE_GUEST_LIFECYCLE_MACHINE_H_

#include <cstdint>

namespace ssi {

// Transitions:
//
//   kBuilt ─Start─> kRunning ─Freeze─> kFreezing ─Still─> kFrozen
//                      ^                                     │ Settle
//                      └─Resume, from all four── kSettled <─Quiet─ kSettling
//
// End leads from every state to kOver, and Freeze restarts a freeze in
// progress. Other events are ignored.
class LifecycleMachine {
 public:
  enum class State : std::uint8_t {
    kBuilt,
    kRunning,
    kFreezing,  // the threads have been asked to stop
    kFrozen,    // no thread runs user code
    kSettling,  // forwarded syscalls are being cancelled
    kSettled,   // ready for capture
    kOver,
  };
  enum class Event : std::uint8_t {
    kStart,
    kFreeze,
    kStill,
    kSettle,
    kQuiet,
    kResume,
    kEnd,
  };

  // Returns whether the state changed.
  constexpr bool Feed(Event event) {
    const State before = state_;
    state_ = After(event);
    return state_ != before;
  }
  [[nodiscard]] constexpr State state() const { return state_; }
  [[nodiscard]] constexpr bool IsOver() const { return state_ == State::kOver; }
  // Returns whether the guest has started and not exited.
  [[nodiscard]] constexpr bool Lives() const {
    return state_ != State::kBuilt && !IsOver();
  }
  [[nodiscard]] constexpr bool IsLeaving() const {
    return Lives() && state_ != State::kRunning;
  }

 private:
  [[nodiscard]] constexpr State After(Event event) const {
    auto step = [this](State from, State to) {
      return state_ == from ? to : state_;
    };
    switch (event) {
      case Event::kStart:
        return step(State::kBuilt, State::kRunning);
      case Event::kFreeze:
        return Lives() ? State::kFreezing : state_;
      case Event::kStill:
        return step(State::kFreezing, State::kFrozen);
      case Event::kSettle:
        return step(State::kFrozen, State::kSettling);
      case Event::kQuiet:
        return step(State::kSettling, State::kSettled);
      case Event::kResume:
        return Lives() ? State::kRunning : state_;
      case Event::kEnd:
        break;
    }
    return State::kOver;
  }

  State state_ = State::kBuilt;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_LIFECYCLE_MACHINE_H_
