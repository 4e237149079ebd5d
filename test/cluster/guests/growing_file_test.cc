// A remote program has mapped beyond the end of a file, which other processes
// then extend at home.
#include <unistd.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a remote program reads data that others append to a mapped file",
          "[sample]") {
  Cluster cluster;
  const std::string& directory = cluster.directory();
  Spawn spawn;
  spawn.directory = directory;
  Job job(cluster, {}, {std::string(SSI_GUEST_DIR) + "/mapped_by_others"},
          spawn);
  REQUIRE(Eventually(
      [&] { return ::access((directory + "/mapped").c_str(), F_OK) == 0; },
      10s));
  REQUIRE(job.CommandPid() > 0);
  const bool away = job.MoveTo("n2");
  INFO(job.last_refusal());
  REQUIRE(away);
  CHECK(cluster.WaitForBodies("n2", 1));
  std::ofstream(directory + "/grows", std::ios::app) << "x";
  std::ofstream(directory + "/grown") << "";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
}

}  // namespace
}  // namespace ssi::test
