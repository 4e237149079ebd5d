// Tests that a job restarted by ssirun --restart behaves like any other job.
#include <sys/resource.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "checkpoint/machine.h"
#include "integration/checkpoint/saved_job.h"
#include "support/criu.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Writes steps until it has got to the end, and looks whether it is still the
// same process.
constexpr const char* kCommand =
    "read first; echo $first; me=$BASHPID; "
    "for i in $(seq 100); do sleep 0.05; echo $i >> steps; done; "
    "cat; wc -l < steps; test $me = $(exec sh -c 'echo $PPID') && exit 7";

Output Restart(const SavedJob& job, const std::vector<std::string>& options,
               const std::string& suffix = "") {
  Spawn spawn;
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun", "--restart",
                   job.checkpoints() + suffix};
  spawn.command.insert(spawn.command.end(), options.begin(), options.end());
  spawn.environment = {{"SSI_CONTROL", "/nonexistent"}};
  return RunToEnd(spawn, 60s);
}

TEST_CASE("ssirun --restart resumes a job", "[restart]") {
  SavedJob job(kCommand, "one\ntwo\nthree\n");
  REQUIRE(job.SaveAndKill(500ms, 300ms) == "saved");
  const std::string output =
      std::filesystem::path(job.checkpoints()).parent_path() / "work/output";
  CHECK(ReadAllOf(output) == "one\n");

  // Its file has grown since: nothing happens unless the user says what.
  Output refused = Restart(job, {});
  INFO(refused.err);
  CHECK(Describe(refused.status) == "exit 125");
  CHECK_THAT(refused.err, Catch::Contains("steps") &&
                              Catch::Contains("--rollback") &&
                              Catch::Contains("--as-is"));
  CHECK(ReadAllOf(output) == "one\n");

  Output done = Restart(job, {"--rollback"});
  INFO(done.out << done.err);
  CHECK(Describe(done.status) == "exit 7");
  CHECK(ReadAllOf(output) == "one\ntwo\nthree\n100\n");
}

TEST_CASE("a restart takes the path of one checkpoint", "[restart]") {
  SavedJob job(
      "echo >first; until [ -e ../step ]; do sleep 0.05; done; read step "
      "<../step; echo >second; until [ -e $SAVED ]; do sleep 0.05; done; exit "
      "$step");
  REQUIRE(job.SaveAndKill("first", 0ms) == "saved");
  std::ofstream(job.Work() + "/../step") << "2\n";
  REQUIRE(job.RestartSaveAndKill("second", 0ms) == "saved");
  std::ofstream(job.Work() + "/../step") << "1\n";

  CHECK(Describe(Restart(job, {"--rollback"}, "/2").status) == "exit 2");
  CHECK(Describe(Restart(job, {"--rollback"}, "/1/").status) == "exit 1");
  const Output missing = Restart(job, {"--rollback"}, "/3");
  CHECK(Describe(missing.status) == "exit 125");
  CHECK_THAT(missing.err, Catch::Contains("has no checkpoint 3") &&
                              Catch::Contains("resumes from checkpoint 2"));

  std::filesystem::rename(job.checkpoints(), job.Work() + "/../4711");
  CHECK(Describe(Restart(job, {"--rollback"}, "/../4711").status) == "exit 2");
}

TEST_CASE("a restart says that the job has already finished", "[restart]") {
  SavedJob job(
      "echo >begun; until [ -e ../go ]; do sleep 0.05; done; echo done");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  std::ofstream(job.Work() + "/../go").close();
  const auto finished = Catch::Contains("has already finished");
  CHECK_THAT(Restart(job, {}).err, !finished);

  const Output refused = Restart(job, {});  // its output has changed
  CHECK(Describe(refused.status) == "exit 125");
  CHECK_THAT(refused.err, finished);
  const Output again = Restart(job, {"--rollback"});
  CHECK(Describe(again.status) == "exit 0");
  CHECK_THAT(again.err, finished);
  CHECK(ReadAllOf(job.Work() + "/output") == "done\n");
}

TEST_CASE("the restart's own output file does not count as changed",
          "[restart]") {
  SavedJob job("read first; echo $first; sleep 4; cat; exit 7", "one\ntwo\n");
  REQUIRE(job.SaveAndKill(300ms, 100ms) == "saved");
  const std::string work =
      std::filesystem::path(job.checkpoints()).parent_path() / "work";
  Spawn spawn;
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun", "--restart",
                   job.checkpoints()};
  spawn.environment = {{"SSI_CONTROL", "/nonexistent"}};
  spawn.err = work + "/messages";
  Child child(spawn);
  const auto status = child.Wait(60s);
  INFO(ReadAllOf(spawn.err));
  CHECK(Describe(status) == "exit 7");
  CHECK(ReadAllOf(work + "/output") == "one\ntwo\n");
}

TEST_CASE("a restart adapts to a CPU with more registers, or refuses it",
          "[restart]") {
  if (!__builtin_cpu_supports("avx")) {
    SkipTest("this CPU has no extended registers");
  }
  SkipTestWithout("bash-static");
  const std::string older_cpu = "-xsavec,-extended_registers";
  const std::string shell = GENERATE("bash", "bash-static");
  SavedJob job("exec " + shell +
               " -c 'echo >begun; until [ -e $SAVED ]; do sleep 0.05; done; "
               "printf -v root %.3f 1.5; exit 7'");
  {
    const Environment cpu("SSI_PROBE", older_cpu);
    REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  }
  auto restart_on = [&job](const std::string& features, const char* option) {
    const Environment cpu("SSI_PROBE", features);
    const Output output = Restart(job, {"--rollback", option});
    return Describe(output.status) + "\n" + output.err;
  };
  using Catch::Contains;
  using Catch::StartsWith;

  CHECK_THAT(restart_on(older_cpu + ",-sse2", "--every=0"),
             StartsWith("exit 125") && Contains("the CPU here lacks sse2"));
  CHECK_THAT(restart_on(older_cpu, "--every=0"), StartsWith("exit 7"));
  if (shell == "bash") {
    CHECK_THAT(restart_on("", "--every=0"), StartsWith("exit 7"));
  } else {
    CHECK_THAT(restart_on("", "--every=0"),
               StartsWith("exit 125") && Contains("has more registers") &&
                   Contains("bash-static") && Contains("--any-cpu"));
    CHECK_THAT(restart_on("", "--any-cpu"),
               StartsWith("exit 7") && Contains("warning: the CPU here"));
  }
}

TEST_CASE("a restart warns of CPU features whose use raises SIGILL",
          "[restart]") {
  if (!__builtin_cpu_supports("bmi")) {
    SkipTest("this CPU has no BMI1");
  }
  SavedJob job(
      "ulimit -c 0; echo >begun; until [ -e $SAVED ]; do sleep 0.05; done; . "
      "../ending");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  auto restart_on = [&job](const char* features, const char* ending) {
    std::ofstream(job.Work() + "/../ending") << ending;
    const Environment cpu("SSI_PROBE", features);
    const Output output = Restart(job, {"--rollback"});
    return Describe(output.status) + "\n" + output.err;
  };
  using Catch::Contains;
  using Catch::StartsWith;
  const auto explained =
      Contains("got SIGILL, probably because the CPU here lacks popcnt");

  CHECK_THAT(restart_on("-bmi1,-popcnt", "exit 7"),
             StartsWith("exit 125") && Contains("lacks bmi1, and"));
  CHECK_THAT(restart_on("-popcnt", "kill -ILL $$"),
             StartsWith("signal 4") && explained);
  CHECK_THAT(restart_on("-popcnt", "sh -c 'kill -ILL $$'; exit"),
             StartsWith("exit 132") && explained);
  CHECK_THAT(restart_on("", "kill -ILL $$"),
             StartsWith("signal 4") && !Contains("CPU"));
  CHECK_THAT(restart_on("-popcnt", "exit 7"),
             StartsWith("exit 7") &&
                 Contains("warning: the CPU here lacks popcnt") && !explained);
}

TEST_CASE("raised limits survive a restart under lower hard limits",
          "[restart]") {
  rlimit files{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &files) == 0);
  files.rlim_cur = 300;
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &files) == 0);
  SavedJob job(
      "ulimit -Sn 700; exec 5<>/proc/self/mem; echo >begun; until [ -e $SAVED "
      "]; do sleep 0.05; done; ulimit -Sn");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  auto restart_with = [&job](const std::string& limit) {
    Spawn spawn;
    spawn.command = {"prlimit",
                     "--cpu=3600",
                     "--nofile=300:" + limit,
                     std::string(SSI_BIN_DIR) + "/ssirun",
                     "--restart",
                     job.checkpoints(),
                     "--rollback"};
    spawn.environment = {{"SSI_CONTROL", "/nonexistent"}};
    return RunToEnd(spawn, 60s);
  };
  const Output refused = restart_with("600");
  CHECK(Describe(refused.status) == "exit 125");
  CHECK_THAT(refused.err, Catch::Contains("ulimit -H -n"));
  const Output done = restart_with("900");
  INFO(done.err);
  CHECK(Describe(done.status) == "exit 0");
  CHECK(ReadAllOf(job.Work() + "/output") == "700\n");
}

TEST_CASE("ssirun --restart says what is wrong", "[restart]") {
  (void)CriuOrSkip();
  TemporaryDirectory directory;
  Spawn spawn;
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun", "--restart",
                   directory.path() + "/none"};
  Output none = RunToEnd(spawn);
  CHECK(Describe(none.status) == "exit 125");
  CHECK_THAT(none.err, Catch::Contains(directory.path() + "/none"));
  spawn.command.emplace_back("true");
  Output two = RunToEnd(spawn);
  CHECK(Describe(two.status) == "exit 125");
  CHECK_THAT(two.err, Catch::Contains("CMD of the checkpoint"));
}

}  // namespace
}  // namespace ssi::test
