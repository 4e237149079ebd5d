// Carries out a subcommand for a running job of ssibatch, in its allocation.
#ifndef SSI_BIN_SSICTL_IN_JOB_H_
#define SSI_BIN_SSICTL_IN_JOB_H_

#include <optional>
#include <string>
#include <vector>

namespace ssi {

// `words` are ssictl's arguments. If they name such jobs, it returns the exit
// status, or else leaves what is still to be done here in `words`.
std::optional<int> ForwardToJobs(std::vector<std::string>& words);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_IN_JOB_H_
