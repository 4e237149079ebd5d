// Tests that --explain, --stats and `ssictl why` name a guest's slow files, and
// that --dfsa-static either works or says why not.
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include <catch2/catch.hpp>
#include <google/protobuf/util/json_util.h>

#include "proto/control.pb.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using Catch::Contains;
using Causes = std::map<std::string, std::string>;  // by file name

constexpr const char* kUsesFiles = R"(
open my $in, '<', 'input' or die; open my $db, '+<', 'database' or die;
open my $out, '>', 'output' or die;
sysread $in, $b, 100 and sysread $db, $b, 100 and syswrite $out, $b or die for 1 .. 1000;
-e 'missing' and die for 1 .. 1000;
system $ARGV[0], 'why', $$ if @ARGV;
)";

struct Report {
  Output output;
  wire::JobStats stats;
};

Report RunWithStats(const Cluster& cluster, const std::string& directory,
                    std::vector<std::string> words) {
  words.insert(words.begin(),
               {std::string(SSI_BIN_DIR) + "/ssirun", "--stats", "stats"});
  Spawn spawn = cluster.Ours(words);
  spawn.directory = directory;
  Report report{RunToEnd(spawn), {}};
  INFO(report.output.err);
  REQUIRE(google::protobuf::util::JsonStringToMessage(
              ReadAllOf(directory + "/stats"), &report.stats)
              .ok());
  REQUIRE(report.stats.exit_status() == 0);
  return report;
}

Causes CausesOf(
    const google::protobuf::RepeatedPtrField<wire::SlowFile>& files) {
  Causes causes;
  for (const wire::SlowFile& file : files) {
    if (file.calls() > 900 && file.calls() < 1100) {
      causes[file.access() == "path"
                 ? "paths"
                 : std::filesystem::path(file.path()).filename().native()] =
          file.cause();
    }
  }
  return causes;
}

TEST_CASE("the estimate, the statistics and why agree on slow files",
          "[sample][files]") {
  const Cluster cluster;
  const TemporaryDirectory directory;
  for (const char* name : {"/input", "/database"}) {
    std::ofstream(directory.path() + name) << std::string(100'000, 'x');
  }
  const Causes expected = {{"input", "no-readahead"},
                           {"database", "open-for-writing"},
                           {"paths", "not-shared"}};

  const Report estimate =
      RunWithStats(cluster, directory.path(),
                   {"--explain", "--no-readahead", "perl", "-e", kUsesFiles});
  CHECK(CausesOf(estimate.stats.explanation().slow_files()) == expected);
  Spawn as_text = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun",
                                "--explain", "perl", "-e", kUsesFiles});
  as_text.directory = directory.path();
  CHECK_THAT(RunToEnd(as_text).err,
             Contains("Slow files:") && Contains("/database:"));

  const Report away =
      RunWithStats(cluster, directory.path(),
                   {"--on", "n2", "--no-readahead", "perl", "-e", kUsesFiles,
                    std::string(SSI_BIN_DIR) + "/ssictl"});
  REQUIRE(away.stats.processes_size() == 2);  // ssictl has ended first
  CHECK(CausesOf(away.stats.processes(1).slow_files()) == expected);
  CHECK_THAT(away.output.out, Contains("/input:") &&
                                  Contains("--no-readahead") &&
                                  !Contains("/output"));
}

TEST_CASE("a static tree is used, or ssirun says why not", "[sample][files]") {
  const Cluster cluster;
  const TemporaryDirectory directory;
  const auto look_at = [&](const std::string& tree) {
    return RunWithStats(cluster, directory.path(),
                        {"--on", "n2", "--dfsa-static", tree, "perl", "-e",
                         "-e qq($ARGV[0]/x) and die for 1 .. 1000", tree});
  };
  const Report shared = look_at("/usr/share");
  CHECK(shared.output.err.empty());
  CHECK(shared.stats.processes(0).hops_size() == 1);
  CHECK(shared.stats.processes(0).slow_files().empty());

  if (std::filesystem::exists("/proc/" + std::to_string(cluster.daemon("n2")) +
                              "/root" + directory.path())) {
    SkipTest("n2 has no temporary directory of its own");
  }
  const Report refused = look_at(directory.path());
  CHECK_THAT(refused.output.err, Contains("n2 accesses " + directory.path()));
  CHECK(CausesOf(refused.stats.processes(0).slow_files()) ==
        Causes{{"paths", "not-on-node"}});
}

}  // namespace
}  // namespace ssi::test
