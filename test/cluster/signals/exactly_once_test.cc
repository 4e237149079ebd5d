// Tests that each signal reaches the program exactly once, although ssirun also
// receives signals that are sent to many processes.
#include <signal.h>

#include <algorithm>
#include <functional>

#include <catch2/catch.hpp>

#include "cluster/signals/terminal.h"
#include "support/cluster.h"
#include "support/criu.h"
#include "support/search_path.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

const std::string kGuest = std::string(SSI_GUEST_DIR) + "/signal_counts";
const std::string kSsirun = std::string(SSI_BIN_DIR) + "/ssirun";

// Leads a session, as what notebooks and batch systems start.
struct Counted {
  Counted(const Cluster& cluster, std::vector<std::string> before)
      : out(cluster.directory() + "/out"),
        err(cluster.directory() + "/err"),
        child([&] {
          before.push_back(kGuest);
          Spawn spawn = cluster.Ours(before);
          spawn.directory = cluster.directory();
          spawn.new_session = true;
          spawn.out = out;
          spawn.err = err;
          return spawn;
        }()) {
    REQUIRE(Eventually([this] { return Said() == "ready\n"; }, 30s));
  }
  [[nodiscard]] std::string Said() const { return ReadAllOf(out); }
  // Also what is still on its way through ssirun comes before this.
  std::string End() {
    child.Kill(SIGPROF);
    INFO(Said() << ReadAllOf(err));
    CHECK(Describe(child.Wait(30s)) == "exit 0");
    return Said();
  }
  std::string out;
  std::string err;
  Child child;
};

// What is sent in the first milliseconds of a program may come twice.
void AwaitWitness(pid_t front) {
  REQUIRE(Eventually(
      [front] {
        return std::ranges::any_of(ChildrenOf(front), [](pid_t pid) {
          return NameOf(pid) == "ssi-signals";
        });
      },
      30s));
}

// As psutil and htop do it.
void ToTree(pid_t root, int signal, bool root_first) {
  auto tree = ChildrenOf(root);  // the witness, too
  for (std::size_t i = 0; i < tree.size(); ++i) {
    std::ranges::copy(ChildrenOf(tree[i]), std::back_inserter(tree));
  }
  tree.insert(root_first ? tree.begin() : tree.end(), root);
  for (pid_t pid : tree) {
    ::kill(pid, signal);
  }
}

void CheckOnce(const Cluster& cluster, const std::vector<std::string>& before) {
  Counted counted(cluster, before);
  if (std::ranges::find(before, "--on") != before.end()) {
    CHECK(cluster.SeenComputing("n2"));
  }
  const pid_t pid = counted.child.pid();
  AwaitWitness(pid);
  ::kill(-pid, SIGINT);
  ::kill(pid, SIGTERM);
  ToTree(pid, SIGHUP, true);
  ToTree(pid, SIGALRM, false);
  // timeout(1): to its child, and then to the group.
  ::kill(pid, SIGQUIT);
  ::kill(-pid, SIGQUIT);
  if (std::ranges::find(before, "--checkpoint") != before.end()) {
    // SIGTERM waits for the save, and SIGPROF would overtake it.
    CHECK(Eventually(
        [&] { return ReadAllOf(counted.err).contains("SIGTERM: the job"); },
        30s));
  }
  CHECK(counted.End() == "ready\nHUP 1 INT 1 QUIT 1 TERM 1 ALRM 1\n");
}

TEST_CASE("a signal to the group, to ssirun or to each process arrives once",
          "[sample]") {
  Cluster cluster;
  CheckOnce(cluster, {kSsirun});
  CheckOnce(cluster, {kSsirun, "--on", "n2"});
}

TEST_CASE("a signal to a job in its own namespaces arrives once") {
  (void)CriuOrSkip();
  Cluster cluster;
  CheckOnce(cluster, {kSsirun, "--checkpoint", "saved"});
  CheckOnce(cluster, {kSsirun, "--engine", "criu"});
}

TEST_CASE("a signal that a script sends to its own group") {
  Cluster cluster;
  for (const char* options : {"", "--on n2 "}) {
    const std::string out = cluster.directory() + "/out";
    Spawn spawn = cluster.Ours(
        {"/bin/sh", "-c",
         "trap : INT TERM; " + kSsirun + " " + options + kGuest +
             " >out & "
             "until grep -q ready out; do sleep 0.01; done 2>/dev/null; "
             "until cat $(sed 's,[0-9][0-9]*,/proc/&/comm,g' "
             "/proc/$!/task/$!/children) /dev/null | grep -q signals; do "
             "sleep 0.01; done; "
             "kill -TERM 0; kill -INT 0; kill -PROF $!; wait $!; exit $?"});
    spawn.directory = cluster.directory();
    spawn.new_session = true;
    Child script(spawn);
    CHECK(Describe(script.Wait(30s)) == "exit 0");
    CHECK(ReadAllOf(out) == "ready\nHUP 0 INT 1 QUIT 0 TERM 1 ALRM 0\n");
    REQUIRE(::unlink(out.c_str()) == 0);
  }
}

TEST_CASE("keys of a terminal, with a shell and without", "[sample]") {
  Cluster cluster;
  for (const std::string shell : {"", "bash"}) {
    auto environment = cluster.environment();
    environment["PATH"] = PathStartingWith(SSI_BIN_DIR);
    Terminal terminal(
        shell.empty() ? std::vector<std::string>{kSsirun, kGuest}
                      : std::vector<std::string>{"/bin/bash", "--norc", "-i"},
        environment, cluster.directory());
    if (!shell.empty()) {
      terminal.Type("ssirun " + kGuest + "\n");
    }
    REQUIRE(terminal.Await("ready\r\n"));
    const pid_t front =
        shell.empty() ? terminal.pid() : ChildrenOf(terminal.pid()).at(0);
    AwaitWitness(front);
    terminal.Type("\x03");
    REQUIRE(terminal.Await("^C"));
    terminal.Type("\x1c");  // not before: each empties what is not read yet
    REQUIRE(terminal.Await("^\\"));
    ::kill(front, SIGPROF);
    CHECK(terminal.Await("INT 1 QUIT 1 TERM 0"));
  }
}

}  // namespace
}  // namespace ssi::test
