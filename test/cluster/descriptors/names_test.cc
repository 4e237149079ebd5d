// Runs random sequences of path calls in and out of a shared directory, and
// compares them with a native run.
#include <filesystem>

#include <catch2/catch.hpp>

#include "cluster/signals/subject.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

struct Shared {
  TemporaryDirectory directory;
  TemporaryDirectory outside;
  Cluster cluster{3, {"--shared", directory.path()}};
  std::vector<std::string> options{};  // of ssirun
};

StepLog Make(const Shared& shared, Mode mode, int seed, int count) {
  const std::string outside = shared.outside.path() + "/steps";
  std::filesystem::create_directory(outside);
  Spawn in_it;
  in_it.directory = shared.directory.path();
  Subject subject(mode == Mode::kNative ? nullptr : &shared.cluster, mode,
                  {std::string(SSI_GUEST_DIR) + "/name_steps",
                   std::to_string(seed), std::to_string(count), outside},
                  in_it, shared.options);
  CHECK(subject.Await("begin"));
  StepLog steps;
  steps.status = Describe(subject.End(250s));
  steps.log = subject.out() + subject.err();
  INFO(subject.refused());
  CHECK(subject.refused().empty());
  CHECK((mode != Mode::kHopping || subject.hops() >= 2));
  std::filesystem::remove_all(outside);
  return steps;
}

void CheckSteps(const Shared& shared, Mode mode, int seed, int count) {
  INFO("seed " << seed << ", " << count << " steps, " << NameOfMode(mode));
  const StepLog native = Make(shared, Mode::kNative, seed, count);
  REQUIRE(native.status == "exit 0");
  CheckSameSteps(native, Make(shared, mode, seed, count));
}

TEST_CASE("random steps on shared paths", "[sample]") {
  Shared shared;
  CheckSteps(shared, Mode::kAway, 1, 3000);
  CheckSteps(shared, Mode::kHopping, 2, 3000);
  shared.options = {"--no-in-place"};
  CheckSteps(shared, Mode::kAway, 3, 3000);
}
TEST_CASE("random steps on shared paths, 100000 of them") {
  const Shared shared;
  for (int seed = 10; seed < 20; ++seed) {
    CheckSteps(shared, Mode::kAway, seed, 5000);
    CheckSteps(shared, Mode::kHopping, seed, 5000);
  }
}

}  // namespace
}  // namespace ssi::test
