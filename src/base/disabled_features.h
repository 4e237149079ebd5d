// Test hook that simulates a machine without certain CPU or kernel features.
// Consulted by `ssictl check` and by the code that uses those features.
#ifndef SSI_BASE_DISABLED_FEATURES_H_
#define SSI_BASE_DISABLED_FEATURES_H_

#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace ssi {

// Returns the features that SSI_PROBE=-NAME,-NAME in the environment disables.
// A name is a CPU flag or an id from `ssictl check`.
std::set<std::string, std::less<>> DisabledFeatures();
bool IsFeatureDisabled(std::string_view name);

}  // namespace ssi

#endif  // SSI_BASE_DISABLED_FEATURES_H_
