// Helpers for the tests of `ssictl check` in this directory: they override
// probes through SSI_PROBE and inspect the results.
#ifndef SSI_TEST_INTEGRATION_NODE_CHECK_SUPPORT_H_
#define SSI_TEST_INTEGRATION_NODE_CHECK_SUPPORT_H_

#include <unistd.h>

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/check/check.h"

namespace ssi::test {

// Sets SSI_PROBE for a scope.
class ScopedProbeOverride {
 public:
  explicit ScopedProbeOverride(const char* value);
  ScopedProbeOverride(const ScopedProbeOverride&) = delete;
  ScopedProbeOverride& operator=(const ScopedProbeOverride&) = delete;
  ScopedProbeOverride(ScopedProbeOverride&&) = delete;
  ScopedProbeOverride& operator=(ScopedProbeOverride&&) = delete;
  ~ScopedProbeOverride();
};

// Returns the result with this id. Fails the test if there is none.
const CheckResult& Find(const std::vector<CheckResult>& results,
                        std::string_view id);
// Describes the results that are unexpected on a test machine, or returns "".
std::string NotOk(const std::vector<CheckResult>& results);
std::set<pid_t> Children();
// Runs `body` in a child process and returns its result.
std::string InChild(const std::function<std::string()>& body);

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_NODE_CHECK_SUPPORT_H_
