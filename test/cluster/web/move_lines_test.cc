// Tests the daemon's JSON log of migrations.
#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

TEST_CASE("a JSON line records the figures behind a migration", "[sample]") {
  SkipTestWithout("jq");
  const TemporaryDirectory shared;
  const std::string lines = shared.path() + "/moves.jsonl";
  const Cluster cluster(
      2, {"--balance", "--shared", shared.path(), "--ssid-option=--log-moves",
          "--ssid-option=" + lines});
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--",
                              "mawk", "BEGIN {for (;;) s += 1}"});
  spawn.environment["SSI_CONTROL"] =
      cluster.runtime_dir() + "/local/n2/control";
  std::vector<Child> jobs;
  for (int i = 0; i < 3; ++i) {
    jobs.emplace_back(spawn);
  }
  // Of the home that has too many, to the other node.
  Spawn jq;
  jq.command = {"jq", "-se",
                "map(select(.moved and .home == \"n2\" and .to == \"n1\" and "
                ".frozen_ms > 0 and (.bytes | tonumber) > 0 and "
                "(.decision.nodes | map(.cost) | min) >= 0)) | length > 0",
                lines};
  CHECK(Eventually([&jq] { return Describe(RunToEnd(jq).status) == "exit 0"; },
                   std::chrono::seconds(30)));
  INFO(ReadAllOf(lines));
  CHECK(Describe(RunToEnd(jq).status) == "exit 0");
}

}  // namespace
}  // namespace ssi::test
