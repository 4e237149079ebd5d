// A multithreaded process exits as soon as its first thread resumes after a
// migration. Threads that die before they are resumed must be reaped, or the
// process would never go away.
#include <sys/stat.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

bool Exists(const std::string& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0;
}

TEST_CASE("a process exits while its threads are being resumed", "[sample]") {
  Cluster cluster;
  constexpr int kTimes = 5;
  for (int i = 0; i < kTimes; ++i) {
    Spawn spawn;
    spawn.directory = cluster.directory() + "/" + std::to_string(i);
    REQUIRE(::mkdir(spawn.directory.c_str(), 0700) == 0);
    Job job(cluster, {}, {std::string(SSI_GUEST_DIR) + "/ends_when_let_go"},
            spawn);
    REQUIRE(job.CommandPid() > 0);
    bool away = job.MoveTo("n2");
    INFO(job.last_refusal());
    REQUIRE(away);
    std::ofstream(spawn.directory + "/arm") << "";
    REQUIRE(
        Eventually([&] { return Exists(spawn.directory + "/armed"); }, 10s));
    // A busy machine makes such gaps too: then it has ended before.
    (void)job.MoveTo("n1");
    CHECK(Describe(job.front().Wait(10s)) == "exit 7");
  }
}

}  // namespace
}  // namespace ssi::test
