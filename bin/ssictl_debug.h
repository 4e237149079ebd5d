// `ssictl debug`: runs a debugger beside a job or a direct task.
#ifndef SSI_BIN_SSICTL_DEBUG_H_
#define SSI_BIN_SSICTL_DEBUG_H_

#include <CLI/CLI.hpp>

namespace ssi {

// The subcommand stores its exit status in `status`.
void AddDebug(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_DEBUG_H_
