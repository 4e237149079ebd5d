// The line of `ssictl check` for checkpoints and whole jobs.
#ifndef SSI_NODE_CHECK_PROBE_CRIU_H_
#define SSI_NODE_CHECK_PROBE_CRIU_H_

#include <string>

#include "node/check/check_table.h"

namespace ssi::probes {

// Saves and restores a process. kDenied only where a job gets no namespaces of
// its own, which is tried first: no criu would help then.
Result<Probed> Criu();
// What to do about that error; "" for all others.
std::string AdviseOnCriu(const Error& error);

// The same for programs in the folder `programs`. Where AppArmor is in the way,
// a second line has the administrator's command. `root` is put before the paths
// (for tests).
std::string AdviseOnNamespaces(const std::string& programs,
                               const std::string& root = "");

}  // namespace ssi::probes

#endif  // SSI_NODE_CHECK_PROBE_CRIU_H_
