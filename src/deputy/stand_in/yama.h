// Explains to the user when kernel.yama.ptrace_scope prevents tracing, and what
// to do about it (Documentation/admin-guide/LSM/Yama.rst). Used when starting
// CMD, before a migration, and by ssid and ssictl for adoption.
#ifndef SSI_DEPUTY_STAND_IN_YAMA_H_
#define SSI_DEPUTY_STAND_IN_YAMA_H_

#include <optional>
#include <string>

#include "base/ids.h"

namespace ssi {

// Returns why automatic adoption cannot work; empty if Yama allows it.
std::string WhyNothingIsAdopted();

// If Yama keeps this process from tracing `pid`, returns the reason and the
// remedy. Does not disturb `pid`.
std::optional<std::string> WhyYamaForbids(HostPid pid);

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_YAMA_H_
