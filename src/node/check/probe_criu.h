// The `ssictl check` probe for CRIU, which checkpoints and whole-job migration
// need, and the advice for its failures. Called through check_table.cc.
#ifndef SSI_NODE_CHECK_PROBE_CRIU_H_
#define SSI_NODE_CHECK_PROBE_CRIU_H_

#include <string>

#include "node/check/check_table.h"

namespace ssi::probes {

// Checkpoints and restores a process. Fails with kDenied only if a job's
// namespaces cannot be created. That is tested first, since CRIU is useless
// without them.
Result<Probed> Criu();
// Returns the advice for kDenied, or "" for any other error.
std::string AdviseOnCriu(const Error& error);

// Returns that advice for binaries installed in the directory `programs`. If
// AppArmor is the cause, a second line holds the command for the administrator.
// `root` is a path prefix for tests.
std::string AdviseOnNamespaces(const std::string& programs,
                               const std::string& root = "");

}  // namespace ssi::probes

#endif  // SSI_NODE_CHECK_PROBE_CRIU_H_
