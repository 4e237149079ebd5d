#include "balancer/switches.h"

#include <array>

namespace ssi::balancer {

namespace {

struct Entry {
  Switch bit;
  const char* name;
  const char* why_closed;  // nullptr if guests are accepted
};

constexpr std::array<Entry, 11> kSwitches = {{
    {kLeaving, "leaving", "it leaves the cluster"},
    {kNoGuests, "block", "it takes no guests"},
    {kLoginNode, "login", "it is a login node"},
    {kOwner, "owner", "its owner needs it"},
    {kHours, "hours", "it takes no guests at this time"},
    {kFull, "full", "it is full"},
    {kQuiet, "quiet", "it does not tell its load"},
    {kStay, "stay", nullptr},
    {kLocalStay, "lstay", nullptr},
    {kNoBalance, "no-balance", nullptr},
    {kAdopt, "adopt", nullptr},
}};

}  // namespace

std::string WhyClosed(std::uint32_t switches) {
  for (const auto& entry : kSwitches) {
    if ((switches & entry.bit) != 0 && entry.why_closed != nullptr) {
      return entry.why_closed;
    }
  }
  return "";
}

std::vector<std::string> NamesOf(std::uint32_t switches) {
  std::vector<std::string> names;
  for (const auto& entry : kSwitches) {
    if ((switches & entry.bit) != 0) {
      names.emplace_back(entry.name);
    }
  }
  return names;
}

}  // namespace ssi::balancer
