// What a machine with Yama lets a user trace
// (Documentation/admin-guide/LSM/Yama.rst).
#ifndef SSI_STAND_IN_YAMA_H_
#define SSI_STAND_IN_YAMA_H_

#include <optional>
#include <string>

#include "base/ids.h"

namespace ssi {

// For who wants all his programs balanced; empty: Yama allows it.
std::string WhyNothingIsAdopted();

// With the cure, where Yama keeps this process from tracing `pid`, which is not
// disturbed.
std::optional<std::string> WhyYamaForbids(HostPid pid);

}  // namespace ssi

#endif  // SSI_STAND_IN_YAMA_H_
