// Tests exec-time placement: short programs start on a node with spare
// capacity.
#include <algorithm>
#include <fstream>
#include <sstream>

#include <catch2/catch.hpp>

#include "cluster/balance/loops.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr int kPrograms = 24;

// Some 0.4 s each, four at a time; each prints its sum.
std::vector<std::string> ShortPrograms() {
  return {"xargs", "-P4", "-n1", "mawk",
          "BEGIN {for (i = 0; i < 6000000 + ARGV[1]; i++)"
          " s = (s * 31 + i) % 1000003; print s; exit}"};
}

std::vector<std::string> SortedLines(const std::string& text) {
  std::istringstream stream(text);
  std::vector<std::string> lines;
  for (std::string line; std::getline(stream, line);) {
    lines.push_back(line);
  }
  std::ranges::sort(lines);
  return lines;
}

// Of the first process of --stats whose command begins so.
std::string StatsOf(const std::string& stats, const std::string& command) {
  const std::string begin = R"("command": ")";
  auto at = stats.find(begin + command, stats.find("\"processes\""));
  REQUIRE(at != std::string::npos);
  return stats.substr(at, stats.find(begin, at + 1) - at);
}

TEST_CASE(
    "short children of xargs start on both nodes while xargs stays at home") {
  Cluster cluster(2, {"--balance"});
  const std::string numbers = cluster.directory() + "/numbers";
  std::ofstream file(numbers);
  for (int i = 0; i < kPrograms; ++i) {
    file << i << '\n';
  }
  file.close();
  Spawn native;
  native.command = ShortPrograms();
  native.in = numbers;
  auto alone = RunToEnd(native, 5min);
  REQUIRE(Describe(alone.status) == "exit 0");

  Witness witness(cluster, "n2");
  Spawn spawn = cluster.Ours(Ssirun("stats"));
  std::ranges::copy(ShortPrograms(), std::back_inserter(spawn.command));
  spawn.in = numbers;
  auto run = RunToEnd(spawn, 5min);
  CHECK(Describe(run.status) == "exit 0");
  CHECK(SortedLines(run.out) == SortedLines(alone.out));
  CHECK(HopsTo(cluster, "stats", "n2") >= kPrograms / 4);
  CHECK(witness.AwaySeconds() > 0);
  std::string stats = ReadAllOf(cluster.directory() + "/stats");
  CHECK(StatsOf(stats, "xargs").find("\"to\"") == std::string::npos);
}

}  // namespace
}  // namespace ssi::test
