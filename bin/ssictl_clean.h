// `ssictl clean`: removes the checkpoints that failed direct tasks have left.
#ifndef SSI_BIN_SSICTL_CLEAN_H_
#define SSI_BIN_SSICTL_CLEAN_H_

#include <CLI/CLI.hpp>

namespace ssi {

// The subcommand stores its exit status in `status`.
void AddClean(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_CLEAN_H_
