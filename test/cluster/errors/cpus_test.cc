// Nodes whose CPUs differ: played by what SSI_PROBE takes away.
#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"

namespace ssi::test {
namespace {

TEST_CASE("a guest sees home's CPU where the node's can be hidden",
          "[sample][errors]") {
  const CommandLine kSees = {std::string(SSI_GUEST_DIR) + "/sees_cpu"};
  CHECK(NativeOutput(kSees) == "fault\n");
  Environment there("SSI_LOCAL_PROBE", "-cpuid");
  SECTION("home's can do less") {
    Environment home("SSI_PROBE", "-adx");
    Cluster cluster;
    auto run = RunOn(cluster, "n2", kSees);
    INFO(run.err);
    // ADX, bit 19; and its own fault found its own handler.
    CHECK(run.out == "80000 again blocked 1\n");
  }
  SECTION("equal ones are not hidden") {
    Cluster cluster;
    CHECK(RunOn(cluster, "n2", kSees).out == "fault\n");
  }
}

TEST_CASE("a node with more registers than home refuses the process",
          "[sample][errors]") {
  if (!__builtin_cpu_supports("avx")) {
    SkipTest("this CPU has no extended registers");
  }
  Cluster cluster;
  const Environment home("SSI_PROBE", "-xsavec,-extended_registers");
  Witness witness(cluster, "n2");
  const auto run = RunOn(cluster, "n2", ComputingCommand());
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == NativeOutput(ComputingCommand()));
  CHECK_THAT(run.err, Catch::Contains(
                          "the CPU of n2 has more registers than home's (AVX"));
  CHECK(witness.AwaySeconds() == 0);
}

}  // namespace
}  // namespace ssi::test
