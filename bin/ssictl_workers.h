// `ssictl workers`, which manages the daemon's pools of batch jobs
// (src/node/pools). Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_WORKERS_H_
#define SSI_BIN_SSICTL_WORKERS_H_

#include <string>

#include <CLI/CLI.hpp>

namespace ssi {

void AddWorkers(CLI::App& app, int& status);

// Returns a line for each, for `ssictl status`.
std::string PoolsOfOtherHosts();

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_WORKERS_H_
