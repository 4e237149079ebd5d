// ssibatch with a real Slurm. The cases are in the script ssibatch-case.
#include <catch2/catch.hpp>

#include "cluster/slurm/slurm.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

std::string RunSsibatchCase(const std::string& name) {
  const Slurm slurm({{"SSI_CRIU", CriuOrSkip()},
                     {"XDG_STATE_HOME", ""},
                     {"XDG_CACHE_HOME", ""}});
  const Output output = slurm.Run(
      {std::string(SSI_SOURCE_DIR) + "/test/cluster/slurm/ssibatch-case", name},
      std::chrono::seconds(200));
  UNSCOPED_INFO(output.err);
  return output.out.ends_with("passed\n") ? "passed" : output.out;
}

TEST_CASE("submitted jobs depend on each other, are retried and cancelled",
          "[sample]") {
  CHECK(RunSsibatchCase("dependents") == "passed");
}

TEST_CASE("a submitted job goes on after Slurm has requeued it", "[sample]") {
  CHECK(RunSsibatchCase("requeued") == "passed");
}

TEST_CASE("an array that Slurm refuses runs all the same", "[sample]") {
  CHECK(RunSsibatchCase("beyond_the_array_limit") == "passed");
}

TEST_CASE("a purge takes a job's checkpoints, but not its record", "[sample]") {
  CHECK(RunSsibatchCase("purged") == "passed");
}

TEST_CASE("a job that Slurm is slow to accept is not taken for cancelled",
          "[sample]") {
  CHECK(RunSsibatchCase("slow_controller") == "passed");
}

TEST_CASE("the page shows and cancels submitted jobs") {
  SkipTestWithout("chromedriver");
  CHECK(RunSsibatchCase("page") == "passed");
}

TEST_CASE("the queue of release 0.8.0 is converted and finished", "[sample]") {
  CHECK(RunSsibatchCase("old_queue") == "passed");
}

}  // namespace
}  // namespace ssi::test
