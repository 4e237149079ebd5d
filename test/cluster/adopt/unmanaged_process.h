// Fixture for the adoption tests: a process that is started without ssirun, and
// helpers to migrate and observe it through ssictl.
#ifndef SSI_TEST_CLUSTER_ADOPT_UNMANAGED_PROCESS_H_
#define SSI_TEST_CLUSTER_ADOPT_UNMANAGED_PROCESS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

// A mawk program that loops until the file `go` exists in its directory, then
// prints a fixed sum and exits with 7.
inline constexpr const char* kSumUntilGo =
    "BEGIN {while ((getline line < \"go\") < 0) {s = 0; "
    "for (i = 0; i < 1e5; i++) s += i % 7}; print s, line; exit 7}";

// A direct child of the test, started without ssi.
class UnmanagedProcess {
 public:
  explicit UnmanagedProcess(const Cluster& cluster,
                            std::vector<std::string> command = {"mawk",
                                                                kSumUntilGo});

  [[nodiscard]] pid_t pid() const { return child_.pid(); }
  [[nodiscard]] Child& child() { return child_; }
  // `ssictl COMMAND PID [MORE]`.
  Output Ssictl(const std::string& command, const std::string& more = "") const;
  // Migrates the process. Returns whether it is seen running alone on `node`.
  [[nodiscard]] bool GoesTo(const std::string& node) const;
  // Creates the file `go`. Returns the exit status, stdout and stderr.
  std::string End();

 private:
  const Cluster& cluster_;
  TemporaryDirectory directory_;
  Child child_;
};

// Returns the result of End() for an undisturbed kSumUntilGo.
std::string NativeEnd(const Cluster& cluster);

// The home supervisors that n1 has started.
std::vector<pid_t> AdoptersOf(const Cluster& cluster);
// Returns the number of rows for `pid` in `ssictl ps`.
int RowsOf(const Cluster& cluster, pid_t pid);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_ADOPT_UNMANAGED_PROCESS_H_
