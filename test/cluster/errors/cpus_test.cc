// Tests nodes with different CPUs, simulated by masking features with
// SSI_PROBE.
#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"

namespace ssi::test {
namespace {

TEST_CASE("a guest sees home's CPU on a node with more features",
          "[sample][errors]") {
  if (!ReadAllOf("/proc/cpuinfo").contains(" adx")) {
    SkipTest("this CPU has no ADX");
  }
  const Environment there("SSI_LOCAL_PROBE",
                          GENERATE(as<std::string>(), "-cpuid", "-none"));
  const bool is_older = GENERATE(true, false);
  const Environment home("SSI_PROBE", is_older ? "-adx" : "-none");
  const Cluster cluster;
  const std::string program = std::string(SSI_GUEST_DIR) + "/sees_cpu";
  Spawn spawn;
  spawn.out = cluster.directory() + "/seen";
  Job job(cluster, {"--on", "n2"}, {program, program + ".so"}, spawn);
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(Eventually([&] { return !ReadAllOf(spawn.out).empty(); }, 60s));
  CHECK(cluster.WaitForBodies("n2", 1));
  // There it sees the real CPU, so no patch is left.
  REQUIRE(job.MoveTo("n1"));
  ::kill(job.CommandPid(), SIGUSR1);
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) ==
        std::string(4, is_older ? '0' : '1') + " blocked 1\n1111 blocked 2\n");
}

TEST_CASE("a node with more registers than home takes only dynamic programs",
          "[sample][errors]") {
  if (!__builtin_cpu_supports("avx")) {
    SkipTest("this CPU has no extended registers");
  }
  Cluster cluster;
  const Environment home("SSI_PROBE", "-xsavec,-extended_registers");
  Witness witness(cluster, "n2");
  const auto refused = RunOn(cluster, "n2", {"/sbin/ldconfig", "--version"});
  CHECK(Describe(refused.status) == "exit 0");
  CHECK_THAT(refused.err,
             Catch::Contains("has more registers than the home node's"));
  CHECK_THAT(cluster.log("n2"), !Catch::Contains("runs here"));
  const auto run = RunOn(cluster, "n2", ComputingCommand());
  CHECK(Describe(run.status) == "exit 0");
  CHECK(run.out == NativeOutput(ComputingCommand()));
  CHECK(run.err.empty());
  CHECK(witness.AwaySeconds() > 0);
}

}  // namespace
}  // namespace ssi::test
