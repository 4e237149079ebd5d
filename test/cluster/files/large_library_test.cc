// Programs and libraries of 1 MB or more that the other node lacks. The node
// maps them from its FUSE mount, which therefore has to allow execution.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kLibrary = R"(
static const char table[2000000] = {[0] = 1, [1000000] = 20, [1999999] = VALUE};
int sum(void) {
  int all = 0;
  for (unsigned i = 0; i < sizeof table; ++i) all += table[i];
  return all;
})";

// Each input line names a library. Prints its sum, and the program's own.
constexpr const char* kProgram = R"(
#include <dlfcn.h>
#include <stdio.h>
int sum(void);
int main(void) {
  char name[64];
  while (scanf("%63s", name) == 1) {
    void* library = dlopen(name, RTLD_NOW);
    int (*its_sum)(void) = library ? dlsym(library, "sum") : 0;
    if (its_sum) printf("%d %d\n", its_sum(), sum()); else puts(dlerror());
    fflush(stdout);
  }
})";

constexpr const char* kBuild = R"(
set -e
cc -DVALUE=1 program.c library.c -o program -ldl
cc -DVALUE=2 -shared -fPIC library.c -o early.so
cc -DVALUE=3 -shared -fPIC library.c -o late.so
printf '%s\n' ./early.so ./early.so ./late.so ./late.so | ./program)";

TEST_CASE("a large program and its large libraries run on a node without them",
          "[sample]") {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
  Cluster cluster;  // n2 does not see its directory
  std::ofstream(cluster.directory() + "/library.c") << kLibrary;
  std::ofstream(cluster.directory() + "/program.c") << kProgram;
  const Output native = RunToEnd(cluster.Ours({"sh", "-c", kBuild}), 60s);
  INFO(native.err);
  REQUIRE(native.out == "23 22\n23 22\n24 22\n24 22\n");

  Spawn spawn;
  spawn.in = cluster.directory() + "/in";
  spawn.out = cluster.directory() + "/out";
  REQUIRE(::mkfifo(spawn.in.c_str(), 0600) == 0);
  UniqueFd in(::open(spawn.in.c_str(), O_RDWR | O_CLOEXEC));
  Job job(cluster, {}, {"./program"}, spawn);
  std::ptrdiff_t lines = 0;
  auto call = [&](const std::string& line) {
    REQUIRE(::write(in.get(), line.data(), line.size()) == std::ssize(line));
    ++lines;
    REQUIRE(Eventually(
        [&] { return std::ranges::count(ReadAllOf(spawn.out), '\n') == lines; },
        60s));
  };
  auto move_to = [&job](const std::string& node) {
    const bool moved = job.MoveTo(node);
    INFO(job.last_refusal());
    REQUIRE(moved);
  };

  call("./early.so\n");
  REQUIRE(job.CommandPid() > 0);
  move_to("n2");
  call("./early.so\n");
  call("./late.so\n");
  CHECK(cluster.Bodies("n2").size() == 1);
  move_to("n1");
  CHECK(cluster.WaitForBodies("n2", 0));
  call("./late.so\n");
  in = UniqueFd();
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == native.out);
}

}  // namespace
}  // namespace ssi::test
