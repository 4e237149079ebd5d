// Tests what real programs see under `ssirun --wide`. The cases are functions
// of the script `run`.
#include <string>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

void RunWideCase(const std::string& name, const std::string& argument = "") {
  Spawn spawn;
  spawn.command = {std::string(SSI_SOURCE_DIR) + "/test/cluster/wide/run",
                   SSI_BIN_DIR, name, argument};
  const auto result = Describe(Child(spawn).Wait(std::chrono::seconds(200)));
  if (result == "exit 77") {
    SkipTest("the case " + name + " lacks a program");
  }
  CHECK(result == "exit 0");
}

TEST_CASE("a wide job sees the CPUs of the cluster", "[sample]") {
  RunWideCase("width");
}

TEST_CASE("senseless uses of --wide are refused", "[sample]") {
  RunWideCase("errors");
}

TEST_CASE("only the outermost pool is wide", "[sample]") {
  RunWideCase("nesting");
}

TEST_CASE("a wide make runs that many recipes", "[sample]") {
  RunWideCase("make");
}

TEST_CASE("the pools of Python are wide", "[sample]") {
  RunWideCase("python", "python3");
}

TEST_CASE("the pools of Python 3.13 are wide") {
  RunWideCase("python", "python3.13");
}

TEST_CASE("the preloaded library is portable and keeps the user's",
          "[sample]") {
  RunWideCase("library");
}

TEST_CASE("ninja and cmake --build are wide") {
  RunWideCase("cmake");
}

TEST_CASE("GNU parallel is wide, and sem stays a mutex") {
  RunWideCase("parallel");
}

TEST_CASE("joblib is wide") {
  RunWideCase("joblib");
}

TEST_CASE("mclapply and detectCores are wide") {
  RunWideCase("r");
}

TEST_CASE("thread pools of a wide job get --cpus") {
  RunWideCase("threads");
}

TEST_CASE("Java and Go get --cpus") {
  RunWideCase("runtimes");
}

TEST_CASE("sanitizers run in a wide job") {
  RunWideCase("sanitizers");
}

TEST_CASE("32-bit programs and containers run quietly in a wide job") {
  RunWideCase("foreign");
}

TEST_CASE("a restarted job is still wide") {
  RunWideCase("restart", CriuOrSkip());
}

}  // namespace
}  // namespace ssi::test
