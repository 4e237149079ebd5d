// The balancer moves whole jobs, too.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/whole/whole_job.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr auto kLimit = 60s;

Spawn Computing(const std::string& directory) {
  std::filesystem::create_directory(directory);
  Spawn spawn;
  spawn.command = {
      "bash", "-c",
      "perl -e '$n++ until $n % 100000 == 0 && -e q(end)'; exit 3"};
  spawn.directory = directory;
  spawn.err = directory + "/err";
  return spawn;
}

TEST_CASE("one of two busy whole jobs migrates to the idle node", "[sample]") {
  (void)CriuOrSkip();
  const SharedCluster cluster(2, {"--balance"});
  const std::string one = cluster.directory() + "/one";
  const std::string two = cluster.directory() + "/two";
  WholeJob first(*cluster, Computing(one));
  WholeJob second(*cluster, Computing(two));
  const bool went = Eventually(
      [&] {
        return first.NamesOn("n1").empty() != second.NamesOn("n1").empty() &&
               !first.NamesOn("n2").empty();
      },
      kLimit);
  INFO(cluster->Ssictl({"ps"}).out
       << cluster->Ssictl({"why", "-v", first.number()}).out
       << ReadAllOf(one + "/err"));
  CHECK(went);
  WholeJob& away = first.NamesOn("n1").empty() ? first : second;
  const std::string why = cluster->Ssictl({"why", "-v", away.number()}).out;
  CHECK_THAT(why, Contains("whole job moved n1 -> n2: balance"));
  CHECK_THAT(cluster->Ssictl({"jobs"}).out, Contains("n1"));
  std::ofstream(one + "/end") << "\n";
  std::ofstream(two + "/end") << "\n";
  CHECK(Describe(first.front().Wait(kLimit)) == "exit 3");
  CHECK(Describe(second.front().Wait(kLimit)) == "exit 3");
}

}  // namespace
}  // namespace ssi::test
