#include "deputy/usage.h"

#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("sampling slows down as a process uses more CPU time") {
  CHECK(SampleInterval({}) == 20ms);
  CHECK(SampleInterval({1s, 1s}) == 20ms);
  CHECK(SampleInterval({20s, 10s}) == 300ms);
  CHECK(SampleInterval({24h, 0s}) == 1s);
}

void Burn(clock_t ticks) {
  while (::clock() < ticks) {
  }
}

TEST_CASE("a process's usage is known after its parent has reaped it") {
  constexpr auto kUsed = 50ms;
  pid_t pid = ::fork();
  REQUIRE(pid >= 0);
  if (pid == 0) {
    Burn(CLOCKS_PER_SEC / 20);
    ::_exit(0);
  }
  Loop loop;
  bool ended = false;
  HomeUsage usage(loop, HostPid{pid}, [&] { ended = true; });
  while (!ended) {
    loop.run_one();
  }
  REQUIRE(::waitpid(pid, nullptr, 0) == pid);
  CpuTime used = usage.Used();
  CHECK(used.user + used.system >= kUsed);
  CHECK(used.user + used.system < 2 * kUsed);
}

}  // namespace
}  // namespace ssi
