// Tests that an option without effect gets one warning, and is still accepted.
#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

// Returns the standard error of `line`, which must succeed and print something.
std::string WarningsOf(const Cluster& cluster, const std::string& line) {
  Spawn spawn = cluster.Ours({"sh", "-c", "PATH=$0:$PATH; cd $1; " + line,
                              SSI_BIN_DIR, cluster.directory()});
  const auto run = RunToEnd(spawn);
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out != "");
  return run.err;
}

TEST_CASE("an option that has no effect gets a warning", "[sample]") {
  const Cluster cluster;
  const std::map<std::string, std::string> warnings = {
      {"ssirun --rollback echo", "--rollback has no effect without --restart"},
      {"ssirun --as-is echo", "--as-is has no effect without --restart"},
      {"ssirun --home --stats s echo", "--stats has no effect with --home"},
      {"ssirun --explain --mem 4GB echo", "--mem has no effect with --explain"},
      {"ssirun --checkpoint '' echo",
       "--checkpoint has no effect with an empty"},
      {"echo echo | ssirun --rollback -q -", "--rollback has no effect"},
      {"ssimon --once --interval 5", "--interval has no effect"},
      {"ssid --check-options --adopt --no-balance", "--adopt has no effect"}};
  for (const auto& [line, warning] : warnings) {
    INFO(line);
    const std::string said = WarningsOf(cluster, line);
    CHECK_THAT(said, Catch::Contains(warning));
    CHECK(said.find("no effect") == said.rfind("no effect"));
  }
  CHECK(WarningsOf(cluster, "ssirun --mem 1.5M --stats s --no-dfsa echo") ==
        "");
}

TEST_CASE("a job with checkpoints does not warn of --dfsa", "[sample]") {
  CriuOrSkip();
  const Cluster cluster;
  CHECK(WarningsOf(cluster, "ssirun --checkpoint saved --dfsa . echo") == "");
}

}  // namespace
}  // namespace ssi::test
