// Tests restarting a job on another terminal after its own was closed.
#include <signal.h>

#include <catch2/catch.hpp>

#include "cluster/signals/terminal.h"
#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kEndOfFile = "\x04";

void See(Terminal& terminal, const std::string& text) {
  const bool seen = terminal.Await(text);
  INFO("waited for: " << text << "\non the terminal:\n" << terminal.printed());
  REQUIRE(seen);
}

TEST_CASE("a job on a terminal restarts on another terminal", "[sample]") {
  const std::string criu = CriuOrSkip();
  Cluster cluster;
  auto environment = cluster.environment();
  environment["SSI_CRIU"] = criu;  // HOME is another one there
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  const std::string script =
      "test -t 0 -a -t 1 && echo be''gun; "
      "while read -r line; do n=$((n + line)); echo \"sum $n\"; done; "
      "stty size </dev/tty; echo e''nd $n; exit 6";
  {
    Terminal first({ssirun, "--checkpoint", "checkpoints", "--every", "0",
                    "bash", "-c", script},
                   environment, cluster.directory());
    See(first, "begun\r\n");
    first.Type("1\n");
    See(first, "sum 1\r\n");
    first.Type("10\n");
    See(first, "sum 11\r\n");
    Output saved = cluster.Ssictl({"checkpoint", std::to_string(first.pid())});
    INFO(saved.out << saved.err);
    REQUIRE(Describe(saved.status) == "exit 0");
    first.Type("100\n");
    See(first, "sum 111\r\n");
    ::kill(first.pid(), SIGKILL);
    CHECK(Describe(first.Wait(15s)) == "signal 9");
  }
  Terminal second({ssirun, "--restart", "checkpoints", "--rollback"},
                  environment, cluster.directory());
  second.Resize(30, 100);
  second.Type("1000\n");
  See(second, "sum 1011\r\n");
  second.Type(kEndOfFile);
  See(second, "30 100\r\n");
  See(second, "end 1011\r\n");
  CHECK(Describe(second.Wait(15s)) == "exit 6");
}

}  // namespace
}  // namespace ssi::test
