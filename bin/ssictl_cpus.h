// `ssictl cpus`, which prints the size of the cluster for make -j and the like.
// Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_CPUS_H_
#define SSI_BIN_SSICTL_CPUS_H_

#include <CLI/CLI.hpp>

namespace ssi {

// Adds the subcommand. `status` receives its exit status.
void AddCpus(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_CPUS_H_
