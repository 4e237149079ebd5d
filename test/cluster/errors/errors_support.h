// Helpers for the tests in cluster/errors: a deterministic program, and
// functions to run it natively and under ssirun.
#ifndef SSI_TEST_CLUSTER_ERRORS_ERRORS_SUPPORT_H_
#define SSI_TEST_CLUSTER_ERRORS_ERRORS_SUPPORT_H_

#include <string>
#include <vector>

#include "support/cluster.h"
#include "support/environment.h"

namespace ssi::test {

using CommandLine = std::vector<std::string>;

// A command that runs for about a second and prints one number.
const CommandLine& ComputingCommand();

// Returns the command's native output, which is cached per process.
const std::string& NativeOutput(const CommandLine& command);

// Runs `ssirun --on node more... command...` to completion.
Output RunOn(const Cluster& cluster, const std::string& node,
             const CommandLine& command, const CommandLine& more = {});

// Returns whether ssirun and the given processes of its job are gone.
bool NothingLeftOf(pid_t ssirun, const std::vector<pid_t>& of_it);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_ERRORS_ERRORS_SUPPORT_H_
