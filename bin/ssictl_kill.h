// `ssictl kill`: sends a signal to processes of any node's jobs, through the
// daemons. Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_KILL_H_
#define SSI_BIN_SSICTL_KILL_H_

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace ssi {

// Adds the subcommand. `status` receives its exit status.
void AddKill(CLI::App& app, int& status);
// Rewrites the kill(1) forms `kill -9` and `kill -HUP` to use `-s`.
std::vector<std::string> WithSignalOption(std::vector<std::string> words);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_KILL_H_
