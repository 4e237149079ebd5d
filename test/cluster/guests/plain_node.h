// Helpers for tests of nodes without namespaces ("plain" sandboxes), which need
// Landlock.
#ifndef SSI_TEST_CLUSTER_GUESTS_PLAIN_NODE_H_
#define SSI_TEST_CLUSTER_GUESTS_PLAIN_NODE_H_

#include <sys/syscall.h>
#include <unistd.h>

#include <set>
#include <string>

#include "support/child.h"

namespace ssi::test {

// Calls that may bring a process home only from such a node.
inline const std::set<std::string> kPlainVisits = {
    "futex", "futex_wait", "futex_waitv", "clock_nanosleep"};

inline void SkipTestWithoutLandlock() {
  constexpr unsigned kVersion = 1;  // LANDLOCK_CREATE_RULESET_VERSION
  if (::syscall(SYS_landlock_create_ruleset, nullptr, 0, kVersion) < 1) {
    SkipTest("this kernel has no Landlock");
  }
}

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_GUESTS_PLAIN_NODE_H_
