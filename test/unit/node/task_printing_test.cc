// How ssictl shows direct tasks and their batches.
#include <catch2/catch.hpp>

#include "node/control/printing.h"
#include "node/control/status_summary.h"

namespace ssi {
namespace {

TEST_CASE("jobs and status count saved tasks, and say what they wait for") {
  StatusFacts facts;
  facts.nodes.add_nodes();
  auto& batch = *facts.jobs.add_batches();
  batch.set_pid(40);
  CHECK_THAT(StatusSummary(facts) + JobsTable(facts.jobs, Names::kOfThisNode),
             !Catch::Contains("direct"));
  auto& direct = *batch.mutable_direct();
  direct.set_cpus(4);
  direct.set_ready(5);
  direct.set_saved(2);
  direct.set_checkpoints("/saved");
  direct.set_waits_for("no room");
  CHECK_THAT(JobsTable(facts.jobs, Names::kOfThisNode),
             Catch::EndsWith("40: direct, 4 CPUs for each task; 2 saved in "
                             "/saved; 5 waiting: no room\n"));
  CHECK_THAT(StatusSummary(facts),
             Catch::Contains("0 running, 3 ready, 2 saved; waiting: no room"));
}

TEST_CASE("why names the line and the batch of a saved task") {
  wire::WhyResponse why;
  auto& task = *why.mutable_process();
  task.set_pid(5'000'003);
  task.set_command("fit");
  task.set_home("a");
  task.set_state("saved");
  task.mutable_direct()->set_batch(40);
  task.mutable_direct()->set_line(3);
  task.mutable_direct()->set_cpus(1);
  CHECK_THAT(WhyText(why),
             Catch::StartsWith("task 5000003 (fit): saved, 0 migrations\nline "
                               "3 of ssirun 40 on a; reserves 1 CPU\n"));
}

}  // namespace
}  // namespace ssi
