// The ssictl subcommands that control placement, per process (migrate, home,
// lock, where) and per node (bring, expel, leave, stay, block and others).
// Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_STEERING_H_
#define SSI_BIN_SSICTL_STEERING_H_

#include <CLI/CLI.hpp>

namespace ssi {

// Adds the subcommands. `status` receives their exit status.
void AddSteering(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_STEERING_H_
