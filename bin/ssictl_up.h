// `ssictl up` and `ssictl down`, which start and stop a cluster of several
// machines (src/node/up), and their hidden helper `ssictl node`. Registered by
// ssictl.cc.
#ifndef SSI_BIN_SSICTL_UP_H_
#define SSI_BIN_SSICTL_UP_H_

#include <CLI/CLI.hpp>

namespace ssi {

void AddUp(CLI::App& app, int& status);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_UP_H_
