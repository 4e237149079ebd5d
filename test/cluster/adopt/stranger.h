#ifndef SSI_TEST_CLUSTER_ADOPT_STRANGER_H_
#define SSI_TEST_CLUSTER_ADOPT_STRANGER_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

// For mawk: computes until its folder has a file `go`; then prints a sum that
// is always the same, and ends with 7.
inline constexpr const char* kSumUntilGo =
    "BEGIN {while ((getline line < \"go\") < 0) {s = 0; "
    "for (i = 0; i < 1e5; i++) s += i % 7}; print s, line; exit 7}";

// A child of the test, with nothing of ssi around it.
class Stranger {
 public:
  explicit Stranger(const Cluster& cluster,
                    std::vector<std::string> command = {"mawk", kSumUntilGo});

  [[nodiscard]] pid_t pid() const { return child_.pid(); }
  [[nodiscard]] Child& child() { return child_; }
  // `ssictl COMMAND PID [MORE]`.
  Output Ssictl(const std::string& command, const std::string& more = "") const;
  // It is seen computing there, alone.
  [[nodiscard]] bool GoesTo(const std::string& node) const;
  // Makes the file `go`. Its status, output and errors.
  std::string End();

 private:
  const Cluster& cluster_;
  TemporaryDirectory directory_;
  Child child_;
};

// What End() gives for kSumUntilGo that nobody has touched.
std::string NativeEnd(const Cluster& cluster);

// The home supervisors that n1 has started.
std::vector<pid_t> AdoptersOf(const Cluster& cluster);
// How many lines of `ssictl ps` are of it.
int RowsOf(const Cluster& cluster, pid_t pid);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_ADOPT_STRANGER_H_
