// The daily time window in which a node accepts guests. Parsed from ssid's
// options and enforced by Hosting.
#ifndef SSI_NODE_HOSTING_HOURS_H_
#define SSI_NODE_HOSTING_HOURS_H_

#include <optional>
#include <string>

#include "base/clock.h"
#include "base/result.h"

namespace ssi {

// The interval [from, to) in hours, wrapping around midnight if to < from. 0 to
// 24 means always.
struct Hours {
  int from = 0;
  int to = 24;
};

// Parses a range such as "18-8". Fails with kInvalid if it is malformed.
Result<Hours> ParseHours(const std::string& text);
// Returns whether `real`, as local time, is in the window.
bool Within(const Hours& hours, Nanos real);
// Returns the time from `real`, which is in the window, to its end, ignoring
// clock changes. Returns nullopt if the window never ends.
std::optional<Nanos> TimeLeftInWindow(const Hours& hours, Nanos real);

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_HOURS_H_
