#include "node/balancing/job_trees.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "process/procfs/program.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

// This process is the home supervisor of a shell with two loops.
TEST_CASE("a job's programs and their parents are found in /proc") {
  test::Spawn shell;
  const std::string loop = "mawk 'BEGIN {for (;;) s += 1}' & ";
  shell.command = {"/bin/sh", "-c", loop + loop + "wait"};
  test::Child child(shell);
  SystemClock clock;
  JobTrees trees(clock);
  const JobTrees::Jobs jobs = {{"j", {::getpid()}}};
  std::vector<std::int32_t> loops;
  CHECK(test::Eventually(
      [&] {
        trees.Look(jobs);
        loops = trees.trees().at("j").PlacementCandidates();
        return loops.size() == 2;
      },
      10s));
  REQUIRE(loops.size() == 2);
  const auto* tree = trees.Find(loops[0]);
  REQUIRE(tree != nullptr);
  const auto* started = tree->Find(loops[0]);
  CHECK(started->parent == child.pid());
  CHECK(started->program.ends_with("mawk BEGIN {for (;;) s += 1}"));
  CHECK(tree->Find(child.pid())->has_children);

  // Both want a CPU all the time.
  CHECK(test::Eventually(
      [&] {
        trees.Look(jobs);
        return trees.Work().at("") > 1.5;
      },
      10s));
  for (pid_t pid : loops) {
    ::kill(pid, SIGKILL);
  }
  CHECK(child.Wait(10s));
  CHECK(test::Eventually(
      [&] {
        trees.Look(jobs);
        return trees.Find(loops[0]) == nullptr;
      },
      10s));
  CHECK(test::Eventually(
      [&] {
        trees.Look({});
        return trees.trees().empty();
      },
      10s));
}

TEST_CASE("a script is never taken for its interpreter during the exec") {
  for (int run = 0; run < 100; ++run) {
    const pid_t pid = ::fork();
    REQUIRE(pid >= 0);
    if (pid == 0) {
      ::execlp("mawk", "mawk", "BEGIN {for (;;) s += 1}", nullptr);
      ::_exit(1);
    }
    std::string program;
    while (!program.contains("mawk") && test::StateOf(pid) != 'Z') {
      program = ProgramOf(pid);
    }
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
    REQUIRE_THAT(program, Catch::EndsWith("mawk BEGIN {for (;;) s += 1}"));
  }
}

}  // namespace
}  // namespace ssi
