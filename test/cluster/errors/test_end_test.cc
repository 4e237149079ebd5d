// Tests that a killed test program leaves no cluster behind.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// The daemons whose command line names `directory`.
std::size_t DaemonsOf(const std::string& directory) {
  std::size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    std::string name = entry.path().filename();
    if (std::ranges::all_of(name,
                            [](char c) { return c >= '0' && c <= '9'; }) &&
        ReadAllOf(entry.path() / "cmdline").find(directory) !=
            std::string::npos &&
        NameOf(std::stoi(name)) == "ssid") {
      ++count;
    }
  }
  return count;
}

TEST_CASE("has a cluster until it is killed", "[.]") {
  Cluster cluster;
  (void)std::puts("it is up");
  (void)std::fflush(stdout);
  ::pause();
}

TEST_CASE("a cluster ends with its test program, however that ends",
          "[sample][errors]") {
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.command = {"/proc/self/exe", "has a cluster until it is killed"};
  spawn.environment = {{"TMPDIR", directory.path()}};
  TemporaryDirectory output;
  spawn.out = output.path() + "/out";
  Child program(spawn);
  REQUIRE(Eventually(
      [&] {
        return ReadAllOf(spawn.out).find("it is up") != std::string::npos;
      },
      30s));
  REQUIRE(DaemonsOf(directory.path()) == 2);
  program.Kill(GENERATE(SIGTERM, SIGKILL));
  CHECK(Eventually([&] { return DaemonsOf(directory.path()) == 0; }, 20s));
  CHECK(Eventually([&] { return std::filesystem::is_empty(directory.path()); },
                   20s));
}

}  // namespace
}  // namespace ssi::test
