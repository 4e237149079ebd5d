#include "node/balancing/job_trees.h"

#include <signal.h>
#include <unistd.h>

#include <catch2/catch.hpp>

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

}  // namespace
}  // namespace ssi
