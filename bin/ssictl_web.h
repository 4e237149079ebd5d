// `ssictl web`, which prints a link to the web UI, and `ssictl metrics`, which
// prints Prometheus metrics. Registered by ssictl.cc.
#ifndef SSI_BIN_SSICTL_WEB_H_
#define SSI_BIN_SSICTL_WEB_H_

#include <CLI/CLI.hpp>

namespace ssi {

void AddWeb(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_WEB_H_
