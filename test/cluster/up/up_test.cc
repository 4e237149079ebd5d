// `ssictl up` and `ssictl down` with real ssh servers, as any user. What takes
// several machines is in test/hosts.
#include <signal.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "cluster/up/servers.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

bool HasPrograms(const Servers& hosts, const std::string& host) {
  std::error_code none;
  return !fs::is_empty(hosts.DirectoryOf(host) + "/.cache/ssi/programs",
                       none) &&
         !none;
}

// The nodes that home sees up, home too.
std::size_t CountUp(const Servers& hosts) {
  const std::string nodes = hosts.Ssictl({"nodes"}).out;
  std::size_t count = 0;
  for (auto at = nodes.find(" up "); at != std::string::npos;
       at = nodes.find(" up ", at + 1)) {
    ++count;
  }
  return count;
}

TEST_CASE("one command makes a cluster, another ends it", "[up][sample]") {
  const Servers hosts({"b", "c"});  // of one name: they are one machine
  auto up = hosts.Ssictl({"up", "b,c:2"});
  INFO(up.out << up.err);
  REQUIRE(Describe(up.status) == "exit 0");
  CHECK(up.err.empty());
  CHECK(CountUp(hosts) == 3);
  CHECK(HasPrograms(hosts, "b"));
  const pid_t of_b = hosts.SsidOf("b");
  const pid_t of_c = hosts.SsidOf("c");
  REQUIRE(of_b != 0);
  REQUIRE(of_c != 0);

  // It repairs what is missing, and leaves the rest alone.
  ::kill(of_c, SIGKILL);
  up = hosts.Ssictl({"up"});
  INFO(up.out << up.err);
  CHECK(Describe(up.status) == "exit 0");
  CHECK(hosts.SsidOf("b") == of_b);
  CHECK(hosts.SsidOf("c") != 0);
  CHECK(hosts.SsidOf("c") != of_c);

  // Also this machine's own, which the others find again.
  ::kill(hosts.SsidOf("home"), SIGKILL);
  up = hosts.Ssictl({"up"});
  INFO(up.out << up.err);
  CHECK(Describe(up.status) == "exit 0");
  CHECK(hosts.SsidOf("b") == of_b);
  CHECK(CountUp(hosts) == 3);

  auto down = hosts.Ssictl({"down", "--purge"});
  INFO(down.out << down.err);
  CHECK(Describe(down.status) == "exit 0");
  for (const char* host : {"home", "b", "c"}) {
    INFO(host);
    CHECK(hosts.SsidOf(host) == 0);
  }
  CHECK_FALSE(HasPrograms(hosts, "b"));
}

TEST_CASE("an ssid of another cluster is left alone", "[up][sample]") {
  const Servers hosts({"b"});
  const std::string bin = SSI_BIN_DIR;
  auto there = [&](const std::string& command) {
    auto run = RunToEnd(hosts.AtHome({"ssh", "b", command}));
    INFO(command << ": " << run.out << run.err);
    CHECK(Describe(run.status) == "exit 0");
  };
  there("cd && " + bin + "/ssictl init --key key && " + bin +
        "/ssid --key key --listen 127.0.0.1:0 --name other");
  const pid_t other = hosts.SsidOf("b");
  REQUIRE(other != 0);
  auto up = hosts.Ssictl({"up", "b"});
  INFO(up.out << up.err);
  CHECK(Describe(up.status) == "exit 1");
  CHECK_THAT(up.err,
             Catch::Contains("b: an ssid of another cluster runs there"));
  CHECK(Describe(hosts.Ssictl({"down"}).status) == "exit 0");
  CHECK(hosts.SsidOf("b") == other);
  there(bin + "/ssictl leave");
  CHECK(Eventually([&] { return hosts.SsidOf("b") == 0; }, 10s));
}

TEST_CASE("down names the command that stops a local cluster", "[up][sample]") {
  const Cluster cluster(1);
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "down"});
  spawn.environment["XDG_STATE_HOME"] = cluster.directory();
  const auto down = RunToEnd(spawn);
  CHECK(Describe(down.status) == "exit 0");
  CHECK_THAT(down.out, Catch::Contains("`ssictl local down`"));
  CHECK(Describe(cluster.Ssictl({"nodes"}).status) == "exit 0");

  spawn.environment["SSI_RUNTIME_DIR"] = cluster.directory() + "/none";
  CHECK_THAT(RunToEnd(spawn).out, !Catch::Contains("local"));
}

}  // namespace
}  // namespace ssi::test
