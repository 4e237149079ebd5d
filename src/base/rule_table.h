// Transition tables for state machines: each rule maps a state and an event to
// a handler. Used by migration/transitions.h and deputy/placement_machine.h.
#ifndef SSI_BASE_RULE_TABLE_H_
#define SSI_BASE_RULE_TABLE_H_

#include <cstddef>
#include <span>
#include <type_traits>
#include <variant>

namespace ssi {

// The type of an event without its payload: the index in the machine's event
// variant, and the subtype for events that have one.
struct EventKey {
  std::size_t event = 0;
  std::size_t part = 0;
  constexpr bool operator==(const EventKey&) const = default;
};

// Returns the index of T among the alternatives of a variant, or the number of
// alternatives if T is not one of them.
template <typename T, typename... Ts>
consteval std::size_t PositionIn(std::type_identity<std::variant<Ts...>>) {
  std::size_t position = 0;
  bool found = ((std::is_same_v<T, Ts> || (++position, false)) || ...);
  return found ? position : sizeof...(Ts);
}
template <typename T, typename Variant>
constexpr std::size_t kPosition = PositionIn<T>(std::type_identity<Variant>{});
template <typename T, typename Variant>
constexpr bool kIsIn = kPosition<T, Variant> < std::variant_size_v<Variant>;

template <typename Machine, typename Event, typename Actions>
struct RuleOf {
  typename Machine::State state;
  EventKey key;
  void (*run)(Machine&, const Event&, Actions&);
};

// Returns true if no state has two rules for the same event.
template <typename Rules>
constexpr bool AreUnique(const Rules& rules) {
  for (std::size_t i = 0; i < rules.size(); ++i) {
    for (std::size_t j = i + 1; j < rules.size(); ++j) {
      if (rules[i].state == rules[j].state && rules[i].key == rules[j].key) {
        return false;
      }
    }
  }
  return true;
}

template <typename Machine, typename Event, typename Actions>
const RuleOf<Machine, Event, Actions>* FindRule(
    std::span<const RuleOf<Machine, Event, Actions>> rules,
    typename Machine::State state, EventKey key) {
  for (const auto& rule : rules) {
    if (rule.state == state && rule.key == key) {
      return &rule;
    }
  }
  return nullptr;
}

}  // namespace ssi

#endif  // SSI_BASE_RULE_TABLE_H_
