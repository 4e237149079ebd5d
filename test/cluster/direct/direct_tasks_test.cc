// Direct tasks on a local cluster. The cases are shell functions in cases/; see
// the script `run`.
#include <string>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

// `site` is a kind of test/support/like-site.
void CheckGroup(const std::string& group, const std::string& pattern,
                const char* site = nullptr) {
  Spawn spawn;
  spawn.command = {"sh",
                   "-c",
                   R"(PATH=$0:$PATH exec "$@")",
                   SSI_BIN_DIR,
                   std::string(SSI_SOURCE_DIR) + "/test/cluster/direct/run",
                   group,
                   pattern};
  if (site != nullptr) {
    spawn.command.insert(
        spawn.command.begin(),
        {std::string(SSI_SOURCE_DIR) + "/test/support/like-site", site});
  }
  const std::string end = Describe(Child(spawn).Wait(std::chrono::minutes(9)));
  if (end == "exit 77") {
    SkipTest("needs user namespaces");
  }
  CHECK(end == "exit 0");
}

TEST_CASE("a direct batch gives the results of a plain one", "[sample]") {
  CheckGroup("batches", "^sample");
}

TEST_CASE("a direct batch copes with unusual output and processes") {
  (void)CriuOrSkip();
  CheckGroup("batches", "^long");
}

TEST_CASE("direct tasks go where there are room and files", "[sample]") {
  CheckGroup("placement", "^sample");
}

TEST_CASE("connections and commands reach a direct task", "[sample]") {
  CheckGroup("ports", "^sample");
}

TEST_CASE("a service keeps its address through moves and failures") {
  (void)CriuOrSkip();
  CheckGroup("ports", "^long");
}

TEST_CASE("direct tasks wait for a node") {
  CheckGroup("placement", "^long");
}

TEST_CASE("a worker evacuates at its leave time or a notice", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("allocated_nodes", "^sample");
}

TEST_CASE("nodes follow the changes of their allocation and their home") {
  (void)CriuOrSkip();
  CheckGroup("allocated_nodes", "^long");
}

TEST_CASE("a task on a worker has a job of its own", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("own_jobs", "^sample");
}

TEST_CASE("a task with checkpoints copies ACLs") {
  (void)CriuOrSkip();
  SkipTestWithout("setfacl");
  CheckGroup("own_jobs", "^long_acl");
}

TEST_CASE("srun in a task connects MPI ranks, or fails") {
  SkipTestWithout("mpicc.openmpi");
  SkipTestWithout("mpicc.mpich");
  CheckGroup("own_jobs", "^long_mpi");
}

TEST_CASE("direct tasks outlive their ssirun", "[sample]") {
  CheckGroup("resuming", "^sample");
}

TEST_CASE("direct tasks are recorded once after crashes") {
  (void)CriuOrSkip();
  CheckGroup("resuming", "^long");
}

TEST_CASE("a direct command behaves like a native one", "[sample]") {
  CheckGroup("commands", "^sample");
}

TEST_CASE("a direct command can be signalled, limited and repeated") {
  (void)CriuOrSkip();
  CheckGroup("commands", "^long");
}

TEST_CASE("a saved task goes on elsewhere", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("saving", "^sample");
}

TEST_CASE("a saved task survives the end of its node") {
  (void)CriuOrSkip();
  CheckGroup("saving", "^long");
}

TEST_CASE("a missing input costs a task no checkpoint", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("restarts", "^sample");
}

TEST_CASE("jobs and tasks go on once their surroundings are put right") {
  (void)CriuOrSkip();
  CheckGroup("restarts", "^long");
}

TEST_CASE("a failed line can be read, halted and continued", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("failures", "^sample");
}

TEST_CASE("failures and refusals keep a task's work") {
  (void)CriuOrSkip();
  SkipTestWithout("strace");
  CheckGroup("failures", "^long");
}

TEST_CASE("neither an early crash nor a purge repeats work", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("repeats", "^sample");
}

TEST_CASE("a task repeats no work in silence, and keeps its files") {
  (void)CriuOrSkip();
  CheckGroup("repeats", "^long");
}

TEST_CASE("a task is saved although every process gets SIGTERM", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("allocations", "^sample");
}

TEST_CASE("tasks outlive their allocations, or stop using them") {
  (void)CriuOrSkip();
  CheckGroup("allocations", "^long");
}

TEST_CASE("tasks save themselves, and have GPUs of their own", "[sample]") {
  CheckGroup("requeue", "^sample");
}

TEST_CASE("a requeued task outlives crashes and allocations") {
  (void)CriuOrSkip();
  CheckGroup("requeue", "^long");
}

TEST_CASE("listeners, segments and watches move with a task", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("obstacles", "^sample");
}

TEST_CASE("jobs and tasks overcome the same obstacles") {
  (void)CriuOrSkip();
  CheckGroup("obstacles", "^long");
}

// These two run alone, because all of a user's tests share CRIU's cache of the
// kernel's features.
TEST_CASE("tasks are saved without the calls that RHEL 8 lacks",
          "[.][sample-alone]") {
  (void)CriuOrSkip();
  CheckGroup("obstacles", "^sample_task", "rhel8");
  CheckGroup("requeue", "^sample_only", "rhel8");
}

TEST_CASE("direct tasks work without the calls that RHEL 8 lacks",
          "[.][alone]") {
  (void)CriuOrSkip();
  CheckGroup(GENERATE("saving", "requeue", "commands", "repeats"), "", "rhel8");
}

TEST_CASE("direct tasks suit the directories and kernels of sites",
          "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("sites", "^sample");
}

TEST_CASE("another login node takes over from a frozen ssirun") {
  CheckGroup("sites", "^long");
}

TEST_CASE("a task cannot submit a job that depends on it", "[sample]") {
  CheckGroup("dependencies", "^sample");
}

TEST_CASE("a job that runs on another machine is not restarted", "[sample]") {
  (void)CriuOrSkip();
  CheckGroup("second_copy", "^sample");
}

TEST_CASE("a restart replaces only a job whose lease has expired") {
  (void)CriuOrSkip();
  CheckGroup("second_copy", "^long");
}

TEST_CASE("a task is saved with its containers") {
  (void)CriuOrSkip();
  SkipTestWithout("apptainer");
  CheckGroup("containers", "^long");
}

TEST_CASE("ssictl, ssimon and the page know direct tasks", "[sample]") {
  CheckGroup("watching", "^sample");
}

TEST_CASE("tasks are listed in great numbers, and without their ssirun") {
  CheckGroup("watching", "^long_tasks");
}

TEST_CASE("a cancelled task neither starts nor runs on", "[sample]") {
  CheckGroup("cancelling", "^sample");
}

TEST_CASE("every kind of task and job can be cancelled") {
  (void)CriuOrSkip();
  CheckGroup("cancelling", "^long");
}

TEST_CASE("direct tasks are suggested only where they help", "[.][alone]") {
  CheckGroup("watching", "^long_.*suggestion");
}

TEST_CASE("the recipes for xargs and make work", "[sample]") {
  SkipTestWithout("make");
  CheckGroup("recipes", "^sample");
}

TEST_CASE("a make within a recipe keeps to its slot") {
  SkipTestWithout("make");
  CheckGroup("recipes", "^long_make");
}

TEST_CASE("the recipe for Snakemake works") {
  SkipTestWithout("snakemake");
  CheckGroup("recipes", "^long_snakemake");
}

}  // namespace
}  // namespace ssi::test
