// The page of `ssictl web` in a real browser, which page.py drives.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

void CheckInBrowser(const std::string& what) {
  SkipTestWithout("chromedriver");
  SkipTestWithout("mawk");
  const TemporaryDirectory directory;
  const Cluster cluster(
      2, what.ends_with("tasks")
             ? std::vector<std::string>{"--shared", directory.path()}
             : std::vector<std::string>());
  Spawn spawn;
  // -B: it writes nothing beside its sources.
  spawn.command = {"python3", "-B",
                   std::string(SSI_SOURCE_DIR) + "/test/cluster/web/page.py",
                   what, SSI_BIN_DIR};
  spawn.directory = directory.path();
  spawn.environment = cluster.environment();
  auto run = RunToEnd(spawn, std::chrono::seconds(80));
  INFO(run.out << run.err);
  CHECK(Describe(run.status) == "exit 0");
}

TEST_CASE("the page migrates processes by keyboard and by mouse", "[sample]") {
  CheckInBrowser("steering");
}

TEST_CASE("the page requires its link and fits every screen size", "[sample]") {
  CheckInBrowser("guards");
}

TEST_CASE("the page filters tasks, shows a log and cancels", "[sample]") {
  CheckInBrowser("tasks");
}

TEST_CASE("the page shows and cancels the lines of a plain batch") {
  CheckInBrowser("plain-tasks");
}

TEST_CASE("the page follows a job, and says when ssid is gone") {
  CheckInBrowser("job");
}

// One that nobody has just now.
std::string FreePort() {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* any = reinterpret_cast<sockaddr*>(&address);
  REQUIRE(::bind(socket, any, size) == 0);
  REQUIRE(::getsockname(socket, any, &size) == 0);
  ::close(socket);
  return std::to_string(ntohs(address.sin_port));
}

TEST_CASE("a daemon serves its page at the port that it is given", "[sample]") {
  const std::string port = FreePort();
  const Cluster cluster(2,
                        {"--ssid-option=--web-port", "--ssid-option=" + port});
  Spawn spawn = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "web"});
  spawn.environment["SSI_CONTROL"] =
      cluster.runtime_dir() + "/local/n2/control";
  CHECK(RunToEnd(spawn).out.starts_with("http://127.0.0.1:" + port + "/#"));
  spawn.command.emplace_back("--metrics");
  auto secret = RunToEnd(spawn).out;
  // Of the cluster's key: another node has the same.
  CHECK(secret.size() > 32);
  CHECK(cluster.Ssictl({"web", "--metrics"}).out == secret);
}

}  // namespace
}  // namespace ssi::test
