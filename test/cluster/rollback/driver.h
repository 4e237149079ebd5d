// Runs one of the Python drivers in this directory.
#ifndef SSI_TEST_CLUSTER_ROLLBACK_DRIVER_H_
#define SSI_TEST_CLUSTER_ROLLBACK_DRIVER_H_

#include <cstdlib>
#include <string>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/criu.h"

namespace ssi::test {

inline void CheckDriver(const std::string& script,
                        const std::vector<std::string>& arguments) {
  (void)CriuOrSkip();
  const char* path = std::getenv("PATH");
  Spawn spawn;
  spawn.command = {
      "python3", "-B",
      std::string(SSI_SOURCE_DIR) + "/test/cluster/rollback/" + script};
  spawn.command.insert(spawn.command.end(), arguments.begin(), arguments.end());
  spawn.environment["PATH"] = std::string(SSI_BIN_DIR) + ":" +
                              (path == nullptr ? "" : path) + ":" +
                              SSI_GUEST_DIR;
  CHECK(Describe(Child(spawn).Wait(std::chrono::minutes(24))) == "exit 0");
}

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_ROLLBACK_DRIVER_H_
