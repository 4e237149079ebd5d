// Realistic batch jobs are checkpointed at a random time, killed a random time
// later, and restarted on the same or another home node. The result must equal
// that of an undisturbed run. To repeat the timing of a failed run:
//
//   SSI_TEST_SEED=N random_moments_test NAME
#include <random>
#include <vector>

#include <catch2/catch.hpp>

#include "cluster/checkpoint/interrupted_run.h"
#include "support/criu.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

TEST_CASE("a script gives its usual result after a restart", "[sample]") {
  (void)CriuOrSkip();
  std::mt19937 random(TestSeed());
  const BatchJob& job = BatchJobOrSkip("script");
  const Cluster cluster;
  CheckAtRandomMoment(cluster, job, Undisturbed(job), random);
}

TEST_CASE("several kinds of job give their usual result after a restart") {
  (void)CriuOrSkip();
  std::mt19937 random(TestSeed());
  constexpr std::size_t kKinds = 3;
  const std::vector<BatchJob> jobs = ShuffledJobs(random);
  REQUIRE(jobs.size() >= kKinds);
  Cluster cluster;
  for (std::size_t i = 0; i < kKinds; ++i) {
    CheckAtRandomMoment(cluster, jobs[i], Undisturbed(jobs[i]), random);
  }
}

// Fifty of them all together.
void CheckAtManyMoments(const std::string& name) {
  (void)CriuOrSkip();
  const BatchJob& job = BatchJobOrSkip(name);
  std::mt19937 random(TestSeed());
  Cluster cluster;
  const Undisturbed expected(job);
  constexpr int kMoments = 5;
  for (int i = 0; i < kMoments; ++i) {
    CheckAtRandomMoment(cluster, job, expected, random);
  }
}

TEST_CASE("sort with temporary files at many moments") {
  CheckAtManyMoments("sort");
}
TEST_CASE("xz with threads at many moments") {
  CheckAtManyMoments("xz");
}
TEST_CASE("numpy with threads at many moments") {
  CheckAtManyMoments("numpy");
}
TEST_CASE("R at many moments") {
  CheckAtManyMoments("R");
}
TEST_CASE("a pipeline with process substitution at many moments") {
  CheckAtManyMoments("pipeline");
}
TEST_CASE("a pool of processes with a shared value at many moments") {
  CheckAtManyMoments("pool");
}
TEST_CASE("make with g++ at many moments") {
  CheckAtManyMoments("make");
}
TEST_CASE("sqlite3 adds to a table at many moments") {
  CheckAtManyMoments("sqlite3");
}
TEST_CASE("a script with redirections at many moments") {
  CheckAtManyMoments("script");
}
TEST_CASE("a file that is rewritten in place at many moments") {
  CheckAtManyMoments("in place");
}
TEST_CASE("a server and its clients at many moments") {
  CheckAtManyMoments("http");
}
TEST_CASE("mpirun at many moments") {
  CheckAtManyMoments("mpirun");
}
TEST_CASE("R with workers at many moments") {
  CheckAtManyMoments("R cluster");
}

}  // namespace
}  // namespace ssi::test
