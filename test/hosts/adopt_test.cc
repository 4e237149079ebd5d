// Tests `ssid --adopt` with programs that were started without ssirun.
#include <utility>

#include <catch2/catch.hpp>

#include "hosts/hosts.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// In a file, so that the shell's own command line has nothing of it.
constexpr const char* kWriteLoop =
    "echo 'BEGIN {while ((getline line < \"go\") < 0) {s = 0; "
    "for (i = 0; i < 1e6; i++) s += i % 7}; print s}' >loop.awk";

void UpAdopting(const Hosts& hosts, const std::string& others) {
  hosts.Must("a",
             "ssictl init && ssid --adopt --cpus 0 --speed 1 --listen "
             "0.0.0.0:0 && ssictl up --ssid 'cpus=0 speed=1' " +
                 others);
}

TEST_CASE("loops started without ssirun get a node each", "[hosts][sample]") {
  const Hosts hosts({"a", "b", "c"});
  UpAdopting(hosts, "b c");
  hosts.Must("a", kWriteLoop);
  Child loops(
      hosts.On("a",
               "for i in 1 2 3; do (mawk -f loop.awk; echo $?) >out$i & "
               "done; wait"));
  CHECK(Eventually(
      [&] { return hosts.IsOn("b", "mawk") && hosts.IsOn("c", "mawk"); }, 90s));
  INFO(hosts.Must("a", "ssictl ps; ssictl nodes"));
  hosts.Must("a", "echo now >go");
  CHECK(loops.Wait(60s) == 0);
  CHECK(hosts.Must("a", "cat out1 out2 out3") ==
        "2999997\n0\n2999997\n0\n2999997\n0\n");
}

TEST_CASE("interactive and pinned processes are not adopted",
          "[hosts][sample]") {
  SkipTestWithout("script");
  const Hosts hosts({"a", "b"});
  UpAdopting(hosts, "b");
  hosts.Must("a", kWriteLoop);
  // All compute. The last one, which begins last, shows that it is time.
  Child programs(hosts.On("a", R"sh((
    script -qc 'exec bash --norc -ic "echo \$\$ >shell; until [ -e go ]; do :; done"' /dev/null &
    script -qc 'stty raw; echo $$ >keys; exec mawk -f loop.awk' /dev/null &
    mawk -f loop.awk 3<>/dev/ptmx & echo $! >terminals
    ssirun --home mawk -f loop.awk & echo $! >kept
    until [ -s shell ] && [ -s keys ]; do sleep 0.1; done
    mawk -f loop.awk & echo $! >plain
    wait) >/dev/null)sh"));
  REQUIRE(Eventually([&] { return hosts.IsOn("b", "mawk"); }, 90s));
  CHECK(hosts.Must("a", "ssictl ps | mawk 'NR > 1 {print $1}'") ==
        hosts.Must("a", "cat plain"));
  for (const auto& [name, why] :
       {std::pair{"shell", "it is an interactive shell"},
        {"keys", "it reads a terminal in raw mode"},
        {"terminals", "it holds a pseudoterminal master"},
        {"kept", "it was started by ssirun --home"}}) {
    CHECK_THAT(hosts.Must("a", std::string("ssictl why $(cat ") + name + ")"),
               Catch::Contains(why));
  }
  // Another node is not to get at all that this user runs.
  const std::string kept =
      std::to_string(std::stoi(hosts.Must("a", "cat kept")));
  CHECK_THAT(
      hosts
          .Run("b", "~/.cache/ssi/programs/bin/ssictl migrate " + kept + "@a b")
          .err,
      Catch::Contains("does not belong to a job on this node"));
  hosts.Must("a", "echo now >go");
  CHECK(programs.Wait(60s) == 0);
}

}  // namespace
}  // namespace ssi::test
