// Looks up in the system call table which calls may bring a process home. The
// guest tests use it to detect unexpected returns.
#ifndef SSI_TEST_CLUSTER_GUESTS_COMING_HOME_H_
#define SSI_TEST_CLUSTER_GUESTS_COMING_HOME_H_

#include <string>

namespace ssi::test {

// Returns whether the call may come home, always or for some arguments. A unit
// test checks the list. "NUMBER" stands for an unknown system call.
bool MayComeHome(const std::string& name);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_GUESTS_COMING_HOME_H_
