// Messages carry their states as strings, which JSON, stored files and other
// releases know. The code uses an enum for each, through these functions.
#ifndef SSI_BASE_NAMED_STATES_H_
#define SSI_BASE_NAMED_STATES_H_

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace ssi {

// A specialization has the type `Enum`, and `kNames` for its enumerators. The
// first is kUnknown, which stands for the states of a later release too.
template <typename Message>
struct States;

template <typename Message>
std::string_view StateName(typename States<Message>::Enum state) {
  return States<Message>::kNames.at(std::to_underlying(state));
}

template <typename Message>
typename States<Message>::Enum GetState(const Message& message) {
  const auto& names = States<Message>::kNames;
  const auto* name = std::ranges::find(names, message.state());
  return static_cast<typename States<Message>::Enum>(
      name == names.end() ? 0 : name - names.begin());
}

template <typename Message>
void PutState(Message& message, typename States<Message>::Enum state) {
  message.set_state(std::string(StateName<Message>(state)));
}

}  // namespace ssi

#endif  // SSI_BASE_NAMED_STATES_H_
