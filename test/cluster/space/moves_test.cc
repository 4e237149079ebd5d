// Tests that processes of a job with its own namespaces migrate normally, and
// are addressed from outside by the node's pids.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr auto kLimit = 30s;

// Computes, and tells its own number each time that it is asked, until it is to
// end.
constexpr const char* kProgram =
    "$| = 1; until (-e 'end') { $n++ for 1 .. 200000; "
    "if (unlink 'ask') { print \"$$\\n\" } } exit 7";

pid_t FindBelow(pid_t parent, const std::string& name) {
  pid_t found = -1;
  (void)Eventually(
      [&] {
        for (pid_t pid : DescendantsOf(parent)) {
          found = NameOf(pid) == name ? pid : found;
        }
        return found > 0;
      },
      kLimit);
  return found;
}

TEST_CASE("a process of a job with its own namespaces migrates out and back",
          "[sample]") {
  (void)CriuOrSkip();
  Cluster cluster;
  Spawn spawn =
      cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--checkpoint",
                    "checkpoints", "--stats", "stats", "perl", "-e", kProgram});
  spawn.directory = cluster.directory();
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Child job(spawn);
  INFO(ReadAllOf(spawn.err));
  const std::string perl = std::to_string(FindBelow(job.pid(), "perl"));
  REQUIRE(perl != "-1");
  const std::string status = ReadAllOf("/proc/" + perl + "/status");
  const std::string ids = status.substr(0, status.find("NSpgid:"));
  const std::string inside = ids.substr(ids.rfind('\t') + 1);
  CHECK(std::stoi(inside) > 300);  // not the same low one for every job
  std::string told;
  auto tells_its_number = [&] {
    std::ofstream(cluster.directory() + "/ask") << "\n";
    told += inside;
    bool good =
        Eventually([&] { return ReadAllOf(spawn.out) == told; }, kLimit);
    INFO(ReadAllOf(spawn.out) << ReadAllOf(spawn.err));
    CHECK(good);
  };
  tells_its_number();

  auto moved = cluster.Ssictl({"migrate", perl, "n2"});
  INFO(moved.out << moved.err);
  REQUIRE(Describe(moved.status) == "exit 0");
  CHECK(cluster.SeenComputing("n2"));
  CHECK_THAT(cluster.Ssictl({"ps"}).out, Catch::Contains(perl));
  CHECK_THAT(cluster.Ssictl({"where", perl}).out, Catch::Contains("n2"));
  CHECK_THAT(cluster.Ssictl({"why", perl}).out, Catch::Contains("n2"));
  tells_its_number();

  auto home = cluster.Ssictl({"home", perl});
  INFO(home.out << home.err);
  REQUIRE(Describe(home.status) == "exit 0");
  CHECK(cluster.WaitForBodies("n2", 0));
  tells_its_number();

  std::ofstream(cluster.directory() + "/end") << "\n";
  CHECK(Describe(job.Wait(kLimit)) == "exit 7");
  CHECK_THAT(ReadAllOf(cluster.directory() + "/stats"),
             Catch::Contains("\"pid\": " + perl));
}

}  // namespace
}  // namespace ssi::test
