// Tests ssictl and ssirun inside a job that has its own pid namespace.
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a job with checkpoints steers itself by its own pids", "[sample]") {
  CriuOrSkip();
  const Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  constexpr const char* kScript = R"(PATH=$0:$PATH
    ssictl migrate self n2 >/dev/null
    until [[ -e seen ]]; do for ((i = 0; i < 10000; i++)); do :; done; done
    ssictl where
    ssictl home $$ >/dev/null; ssictl where $$
    ssirun --on n2 bash -c 'ssictl where; true'
    sleep 100 & ssictl kill $!; wait $!; echo $?)";
  Job job(cluster, {"--checkpoint", "saved", "--every", "0"},
          {"bash", "-c", kScript, SSI_BIN_DIR}, spawn);
  CHECK(cluster.SeenComputing("n2"));
  std::ofstream(cluster.directory() + "/seen") << "\n";
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "n2\nn1\nn2\n143\n");
}

TEST_CASE("a job saves itself, and resumes after that command", "[sample]") {
  CriuOrSkip();
  const Cluster cluster;
  constexpr const char* kScript = R"(PATH=$0:$PATH; mkdir $1/job; cd $1/job
    ssirun --checkpoint ../saved --every 0 bash -c '
      echo step >>../steps
      ssictl checkpoint self >/dev/null; echo saved $? >>../steps; exit 3'
    echo $?; ssirun --restart ../saved --as-is; echo $?; cat ../steps)";
  const auto run = RunToEnd(
      cluster.Ours({"sh", "-c", kScript, SSI_BIN_DIR, cluster.directory()}));
  INFO(run.err);
  CHECK(run.out == "3\n3\nstep\nsaved 0\nsaved 0\n");
}

}  // namespace
}  // namespace ssi::test
