#ifndef SSI_REMOTE_GUEST_LIFE_MACHINE_H_
#define SSI_REMOTE_GUEST_LIFE_MACHINE_H_

#include <cstdint>

namespace ssi {

// The life of a guest, from its body's making to its end.
//
//   kBuilt ─Start─> kRunning ─Freeze─> kFreezing ─Still─> kFrozen
//                      ^                                     │ Settle
//                      └─Resume, from all four── kSettled <─Quiet─ kSettling
//
// and from each by End to kOver. Pure; what has no arrow changes nothing.
class LifeMachine {
 public:
  enum class State : std::uint8_t {
    kBuilt,
    kRunning,
    kFreezing,  // its threads are asked to stop
    kFrozen,    // nothing of it computes
    kSettling,  // its calls at home are being ended
    kSettled,   // it can be captured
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

  // Whether it has moved on.
  constexpr bool Feed(Event event) {
    const State before = state_;
    state_ = After(event);
    return state_ != before;
  }
  [[nodiscard]] constexpr State state() const { return state_; }
  [[nodiscard]] constexpr bool IsOver() const { return state_ == State::kOver; }
  // It has begun, and not ended.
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

#endif  // SSI_REMOTE_GUEST_LIFE_MACHINE_H_
