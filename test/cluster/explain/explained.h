// Runs programs under `ssirun --explain` and parses the report. Used by the
// tests in cluster/explain.
#ifndef SSI_TEST_CLUSTER_EXPLAIN_EXPLAINED_H_
#define SSI_TEST_CLUSTER_EXPLAIN_EXPLAINED_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "proto/control.pb.h"
#include "support/child.h"

namespace ssi::test {

// Wraps `spawn` in `ssirun --explain options...`, with no ssid running.
Spawn Explained(const TemporaryDirectory& directory, Spawn spawn,
                const std::vector<std::string>& options = {});

struct ExplainedRun {
  Output output;
  wire::Explanation explanation;
  // Totals per system call name.
  std::map<std::string, std::uint64_t> counts;
  std::map<std::string, std::uint64_t> bytes;
};
ExplainedRun RunExplained(const TemporaryDirectory& directory,
                          const Spawn& spawn);

// Runs a setup script in `directory`.
void Shell(const TemporaryDirectory& directory, const std::string& script);

// Returns the rows for one system call.
std::vector<wire::ExplainedCall> RowsOf(const wire::Explanation& explanation,
                                        const std::string& name);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_EXPLAIN_EXPLAINED_H_
