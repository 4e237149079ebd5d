// `exec ssirun --adopt PID`, for machines where only ancestors may trace.
#include <signal.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/adopt/unmanaged_process.h"
#include "cluster/signals/terminal.h"
#include "support/search_path.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

std::map<std::string, std::string> OfLogin(const Cluster& cluster) {
  auto environment = cluster.environment();
  environment.insert({{"TERM", "dumb"},
                      {"HOME", cluster.directory()},
                      {"SHELL", "/bin/dash"},
                      {"PATH", PathStartingWith(SSI_BIN_DIR)}});
  return environment;
}

// An interactive shell that has started a program without ssirun.
struct Login {
  const Cluster cluster;
  Terminal terminal{{"/bin/bash", "--norc", "--noprofile", "--noediting", "-i"},
                    OfLogin(cluster),
                    cluster.directory()};
  pid_t program = 0;

  Login() {
    terminal.Type(std::string("mawk '") + kSumUntilGo + "' >out &\n");
    REQUIRE(Eventually(
        [this] {
          const auto children = ChildrenOf(terminal.pid());
          program = children.empty() ? 0 : children[0];
          return NameOf(program) == "mawk";
        },
        20s));
  }
  void Sees(const std::string& text) {
    const bool seen = terminal.Await(text);
    INFO("waited for: " << text << "\non the terminal:\n"
                        << terminal.printed());
    REQUIRE(seen);
  }
  void AdoptAndMove() {
    terminal.Type("exec ssirun --adopt $!\n");
    terminal.Type("ssictl migrate " + std::to_string(program) + " n2\n");
    Sees("is on n2");
    REQUIRE(cluster.SeenComputing("n2"));
    // What Yama asks for.
    CHECK(TracerOf(program) == terminal.pid());
    CHECK(ParentOf(program) == terminal.pid());
    CHECK(AdoptersOf(cluster).empty());
  }
  void LetEnd() const {
    std::ofstream(cluster.directory() + "/soon") << "now\n";
    std::filesystem::rename(cluster.directory() + "/soon",
                            cluster.directory() + "/go");
    CHECK(Eventually(
        [this] {
          return ReadAllOf(cluster.directory() + "/out") == "299995 now\n";
        },
        20s));
  }
};

TEST_CASE("a shell becomes the supervisor of its child", "[sample]") {
  Login login;
  login.AdoptAndMove();
  SECTION("and ends as the new shell does") {
    login.LetEnd();
    login.terminal.Type("exit 3\n");
    CHECK(Describe(login.terminal.Wait(20s)) == "exit 3");
  }
  SECTION("and outlives its terminal") {
    login.terminal.HangUp();
    CHECK(Eventually(
        [&] { return ChildrenOf(login.terminal.pid()).size() == 1; }, 20s));
    CHECK(login.cluster.SeenComputing("n2"));
    login.LetEnd();
    CHECK(login.terminal.Wait(20s));
  }
  SECTION("and brings it home for who wants to leave") {
    login.terminal.Type("exit 3\n");
    login.Sees("Ctrl-C brings them home");
    login.terminal.Type("\x03");
    CHECK(Describe(login.terminal.Wait(20s)) == "exit 3");
    CHECK(TracerOf(login.program) == 0);
    login.LetEnd();
  }
}

TEST_CASE("a wrong pid does not cost the user the shell", "[sample]") {
  Login login;
  login.terminal.Type("exec ssirun --adopt 1\n");
  login.Sees("process 1 was not started here");
  login.terminal.Type("echo al''ive\n");
  login.Sees("alive");
  login.LetEnd();
}

TEST_CASE("a script that adopts its program exits with that program's status",
          "[sample]") {
  const Cluster cluster;
  const std::string native = NativeEnd(cluster);
  UnmanagedProcess script(cluster,
                          {"dash", "-c", R"(mawk "$0" & exec "$1" --adopt $!)",
                           kSumUntilGo, std::string(SSI_BIN_DIR) + "/ssirun"});
  REQUIRE(Eventually(
      [&] { return cluster.Ssictl({"ps"}).out.contains("mawk BEGIN"); }, 20s));
  REQUIRE(script.GoesTo("n2"));
  CHECK(script.End() == native);
}

}  // namespace
}  // namespace ssi::test
