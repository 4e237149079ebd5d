// `ssictl jobs` and `ssictl checkpoint`, the subcommands that act on whole
// jobs. Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_JOBS_H_
#define SSI_BIN_SSICTL_JOBS_H_

#include <CLI/CLI.hpp>

namespace ssi {

// Adds the subcommands. `status` receives their exit status.
void AddJobs(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_JOBS_H_
