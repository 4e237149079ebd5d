#ifndef SSI_NODE_HOSTING_HOURS_H_
#define SSI_NODE_HOSTING_HOURS_H_

#include <optional>
#include <string>

#include "base/clock.h"
#include "base/result.h"

namespace ssi {

// Hours of the day: from the start of the first to the start of the last, over
// midnight where that is smaller. 0 and 24: always.
struct Hours {
  int from = 0;
  int to = 24;
};

// "18-8". kInvalid for anything else.
Result<Hours> ParseHours(const std::string& text);
// Whether `real` is in them, by the local time of day.
bool Within(const Hours& hours, Nanos real);
// From within them until their end, if the clocks are not changed meanwhile.
// Nothing: they have none.
std::optional<Nanos> LeftOf(const Hours& hours, Nanos real);

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_HOURS_H_
