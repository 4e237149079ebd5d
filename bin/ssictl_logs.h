// `ssictl logs`: prints the output of a direct task.
#ifndef SSI_BIN_SSICTL_LOGS_H_
#define SSI_BIN_SSICTL_LOGS_H_

#include <CLI/CLI.hpp>

namespace ssi {

// The subcommand stores its exit status in `status`.
void AddLogs(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_LOGS_H_
