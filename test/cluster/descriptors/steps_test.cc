// Runs random sequences of fd operations. After every step a remote or hopping
// program must have the same fd table as a native run.
#include <algorithm>

#include <catch2/catch.hpp>

#include "cluster/signals/subject.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

struct Steps {
  std::string status;
  std::string log;
  int hops = 0;
  std::string refused;
};

Steps Make(const Cluster* cluster, Mode mode, int seed, int count) {
  Subject subject(cluster, mode,
                  {std::string(SSI_GUEST_DIR) + "/descriptor_steps",
                   std::to_string(seed), std::to_string(count)});
  Steps steps;
  steps.status = Describe(subject.End(250s));
  steps.log = subject.out() + subject.err();
  steps.hops = subject.hops();
  steps.refused = subject.refused();
  return steps;
}

void CheckSteps(const Cluster& cluster, Mode mode, int seed, int count) {
  INFO("seed " << seed << ", " << count << " steps, " << NameOfMode(mode));
  Steps native = Make(nullptr, Mode::kNative, seed, count);
  REQUIRE(native.status == "exit 0");
  Steps moved = Make(&cluster, mode, seed, count);
  CheckSameSteps({native.status, native.log}, {moved.status, moved.log});
  CHECK(moved.refused.empty());
  CHECK((mode == Mode::kAway || moved.hops >= 2));
}

TEST_CASE("random descriptors, a few thousand steps", "[sample]") {
  Cluster cluster;
  CheckSteps(cluster, Mode::kAway, 1, 2000);
  CheckSteps(cluster, Mode::kHopping, 2, 6000);
}
TEST_CASE("random descriptors, 50000 steps on a remote node") {
  Cluster cluster;
  CheckSteps(cluster, Mode::kAway, 10, 50000);
}
TEST_CASE("random descriptors, 50000 steps hopping") {
  Cluster cluster;
  CheckSteps(cluster, Mode::kHopping, 11, 50000);
}

}  // namespace
}  // namespace ssi::test
