// Host and user lookups, done by running getent(1). Called by proto/address.cc
// and paths.cc.
#ifndef SSI_BASE_NAME_SERVICE_H_
#define SSI_BASE_NAME_SERVICE_H_

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

// getent is needed because nsswitch.conf(5) may name NSS modules that only work
// with the machine's own C library, which ssi's static programs do not use.

// Returns the numeric addresses of a host, best first; at least one. May block
// for seconds.
Result<std::vector<std::string>> AddressesOfHost(const std::string& name);
// Returns the user's home directory, or "" if there is none. Falls back to
// /etc/passwd if getent fails.
std::string HomeOfThisUser();

}  // namespace ssi

#endif  // SSI_BASE_NAME_SERVICE_H_
