// `ssictl debug` and `ssictl exec`: run a command beside a job or a direct
// task.
#ifndef SSI_BIN_SSICTL_DEBUG_H_
#define SSI_BIN_SSICTL_DEBUG_H_

#include <CLI/CLI.hpp>

namespace ssi {

// The subcommands store their exit status in `status`.
void AddDebug(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_DEBUG_H_
