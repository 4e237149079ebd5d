// ssimon on a terminal of 80 x 24, as its user has it.
#include <signal.h>

#include <catch2/catch.hpp>

#include "cluster/signals/terminal.h"
#include "support/cluster.h"
#include "support/search_path.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

std::map<std::string, std::string> OnTerminal(const Cluster& cluster) {
  auto environment = cluster.environment();
  environment["TERM"] = "xterm";
  environment["LC_ALL"] = "C";
  environment["PATH"] = PathStartingWith(SSI_BIN_DIR);
  return environment;
}

TEST_CASE("keys migrate a process, and the terminal is restored", "[sample]") {
  Cluster cluster;
  Job job(cluster, {}, {"mawk", "BEGIN {for (;;) i++}"});
  job.CommandPid();
  TemporaryDirectory directory;
  Terminal terminal({"/bin/sh", "-c",
                     "stty -a >before; ssimon --interval 0.2; echo $? >status; "
                     "stty -a >after"},
                    OnTerminal(cluster), directory.path());
  CHECK(terminal.Await("2 of 2 nodes up"));
  CHECK(terminal.Await("mawk"));
  terminal.Type("mn2\r");
  CHECK(cluster.SeenComputing("n2"));
  // A daemon that does not answer keeps no key waiting.
  ::kill(cluster.daemon("n1"), SIGSTOP);
  terminal.Type("?");
  CHECK(terminal.Await("Press any key to return"));
  ::kill(cluster.daemon("n1"), SIGCONT);
  terminal.Type("xh");
  CHECK(cluster.WaitForBodies("n2", 0));
  terminal.Resize(12, 60);  // all is drawn anew
  CHECK(terminal.Await("PLACE"));
  terminal.Type("q");
  CHECK(Describe(terminal.Wait(10s)) == "exit 0");
  CHECK(ReadAllOf(directory.path() + "/status") == "0\n");
  std::string before = ReadAllOf(directory.path() + "/before");
  std::string after = ReadAllOf(directory.path() + "/after");
  // But for the size.
  CHECK(before.size() > 100);
  CHECK(after.substr(after.find(';', after.find("columns"))) ==
        before.substr(before.find(';', before.find("columns"))));
  CHECK(terminal.printed().find("\x1b[?1049l") != std::string::npos);
}

TEST_CASE("the mouse migrates a process that ssirun did not start",
          "[sample]") {
  Cluster cluster;
  const Child program(cluster.Ours({"mawk", "BEGIN {for (;;) i++}"}));
  REQUIRE(cluster.Ssictl({"unlock", std::to_string(program.pid())}).status ==
          0);
  Terminal terminal({"ssimon", "--interval", "0.2"}, OnTerminal(cluster),
                    cluster.directory());
  // As xterm tells it; its lines begin at 1.
  auto click = [&terminal](int line) {
    const std::string place = "\x1b[<0;5;" + std::to_string(line);
    terminal.Type(place + "M" + place + "m");
  };
  REQUIRE(terminal.Await("2 of 2 nodes up"));
  REQUIRE(terminal.Await("mawk"));
  click(6);  // title, heading, two nodes, heading
  REQUIRE(terminal.Await("Enter moves"));
  click(4);
  CHECK(cluster.SeenComputing("n2"));
  click(6);
  REQUIRE(terminal.Await("Enter moves"));
  click(3);
  CHECK(cluster.WaitForBodies("n2", 0));
}

TEST_CASE("ssimon reports a lost daemon and waits for it") {
  Cluster cluster;
  TemporaryDirectory directory;
  Terminal terminal({"ssimon", "--interval", "0.2"}, OnTerminal(cluster),
                    directory.path());
  REQUIRE(terminal.Await("2 of 2 nodes up"));
  REQUIRE(Describe(cluster.Ssictl({"local", "down"}).status) == "exit 0");
  CHECK(terminal.Await("no ssid runs"));
  REQUIRE(Describe(cluster.Ssictl({"local", "up", "-n", "2"}).status) ==
          "exit 0");
  CHECK(terminal.Await("nodes up"));
  terminal.Type("\x03");  // Ctrl-C quits, too
  CHECK(Describe(terminal.Wait(10s)) == "exit 0");
}

TEST_CASE("ssimon --once and --json are for scripts", "[sample]") {
  Cluster cluster;
  auto run = [&cluster](const std::string& option) {
    return RunToEnd(
        cluster.Ours({std::string(SSI_BIN_DIR) + "/ssimon", option}));
  };
  auto once = run("--once");
  CHECK(Describe(once.status) == "exit 0");
  CHECK(once.out.find("ssimon on n1: ") == 0);
  CHECK(once.out.find("\nn2 ") != std::string::npos);
  auto json = run("--json");
  CHECK(json.out.find("\"processes\": [") != std::string::npos);
  CHECK(json.out.find("\"name\": \"n2\"") != std::string::npos);
  auto screen = run("--interval=1");
  CHECK(Describe(screen.status) == "exit 1");
  CHECK(screen.err.find("--once") != std::string::npos);
}

}  // namespace
}  // namespace ssi::test
