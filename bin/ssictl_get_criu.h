// `ssictl get-criu`: builds CRIU by running an embedded copy of
// scripts/get-criu from a memfd. Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_GET_CRIU_H_
#define SSI_BIN_SSICTL_GET_CRIU_H_

#include <CLI/CLI.hpp>

namespace ssi {

// Adds the subcommand. `status` receives its exit status.
void AddGetCriu(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_GET_CRIU_H_
