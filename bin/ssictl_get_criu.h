#ifndef SSI_BIN_SSICTL_GET_CRIU_H_
#define SSI_BIN_SSICTL_GET_CRIU_H_

#include <CLI/CLI.hpp>

namespace ssi {

// `ssictl get-criu`: scripts/get-criu, wherever this program lies.
void AddGetCriu(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_GET_CRIU_H_
