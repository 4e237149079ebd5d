// Helpers that build and match the transition tables (base/rule_table.h) of
// HomeMachine, SourceMachine and TargetMachine. Not used elsewhere.
#ifndef SSI_MIGRATION_TRANSITIONS_H_
#define SSI_MIGRATION_TRANSITIONS_H_

#include <array>
#include <cstddef>
#include <type_traits>
#include <variant>

#include "base/rule_table.h"
#include "migration/actions.h"
#include "migration/events.h"
#include "migration/timer_slot.h"

namespace ssi::migration {

// The key's subtype is the message type or the timer kind.
[[nodiscard]] EventKey KeyOf(const Event& event);

template <typename Machine>
using Rule = RuleOf<Machine, Event, Actions>;

// Deduces from a handler's signature the event or received message it handles.
template <auto kHandler>
struct Handler;
template <typename M, typename T, void (M::*kHandler)(const T&, Actions&)>
struct Handler<kHandler> {
  using Machine = M;
  using Payload = T;
  static constexpr EventKey Key() {
    if constexpr (kIsIn<T, Message>) {
      return {kPosition<Received, Event>, kPosition<T, Message>};
    } else {
      static_assert(kIsIn<T, Event>);
      return {kPosition<T, Event>, 0};
    }
  }
  static void Run(Machine& machine, const Event& event, Actions& out) {
    if constexpr (kIsIn<T, Message>) {
      (machine.*kHandler)(std::get<T>(std::get<Received>(event).message), out);
    } else {
      (machine.*kHandler)(std::get<T>(event), out);
    }
  }
};

// Returns the rule that calls kHandler for its event in state kState.
template <auto kState, auto kHandler>
constexpr auto In() {
  using H = Handler<kHandler>;
  return Rule<typename H::Machine>{kState, H::Key(), &H::Run};
}
// Like In(), for the expiry of one kind of timer.
template <auto kState, TimerKind kKind, auto kHandler>
constexpr auto InTimer() {
  using H = Handler<kHandler>;
  static_assert(std::is_same_v<typename H::Payload, TimerFired>);
  return Rule<typename H::Machine>{
      kState,
      {kPosition<TimerFired, Event>, static_cast<std::size_t>(kKind)},
      &H::Run};
}

// Returns true for a message that belongs to another migration.
[[nodiscard]] bool IsForOtherMigration(const Event& event, MoveId move);
// Like IsForOtherMigration(), and also true for the expiry of a timer that was
// already stopped. Records a valid expiry in `timer`.
[[nodiscard]] bool IsStale(const Event& event, MoveId move, TimerSlot& timer);
// Returns true for a message from a role that may not send it.
[[nodiscard]] bool HasWrongSender(const Event& event);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_TRANSITIONS_H_
