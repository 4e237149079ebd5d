// `ssictl ends-soon`, for a batch script that was warned of its time limit:
// sends guests home and checkpoints jobs. Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_ENDS_SOON_H_
#define SSI_BIN_SSICTL_ENDS_SOON_H_

#include <CLI/CLI.hpp>

namespace ssi {

// Adds the subcommand. `status` receives its exit status.
void AddEndsSoon(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_ENDS_SOON_H_
