// Runs ssictl against another node of a local cluster (SSI_CONTROL), like a
// user who is logged in there. Used mainly by the tests in cluster/steer.
#ifndef SSI_TEST_CLUSTER_STEER_ON_NODE_H_
#define SSI_TEST_CLUSTER_STEER_ON_NODE_H_

#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {

inline Output OnNode(const Cluster& cluster, const std::string& node,
                     const std::vector<std::string>& arguments) {
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl"});
  spawn.command.insert(spawn.command.end(), arguments.begin(), arguments.end());
  spawn.environment["SSI_CONTROL"] =
      cluster.runtime_dir() + "/local/" + node + "/control";
  auto run = RunToEnd(spawn);
  UNSCOPED_INFO(run.out << run.err);
  return run;
}

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_STEER_ON_NODE_H_
