// Test hook that simulates a machine without certain CPU or kernel features.
// Consulted by `ssictl check` and by the code that uses those features.
#ifndef SSI_BASE_TAKEN_AWAY_H_
#define SSI_BASE_TAKEN_AWAY_H_

#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace ssi {

// Returns the features that SSI_PROBE=-NAME,-NAME in the environment disables.
// A name is a CPU flag or an id from `ssictl check`.
std::set<std::string, std::less<>> TakenAway();
bool IsTakenAway(std::string_view name);

}  // namespace ssi

#endif  // SSI_BASE_TAKEN_AWAY_H_
