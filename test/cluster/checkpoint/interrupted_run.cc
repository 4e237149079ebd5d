#include "cluster/checkpoint/interrupted_run.h"

#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <iterator>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 60s;

// The node knows of no such job: not yet, or not any more.
bool IsUnknown(const Output& answer) {
  return answer.err.find("does not belong to ") != std::string::npos;
}

void KillAllOf(Child& front) {
  std::vector<pid_t> all = DescendantsOf(front.pid());
  front.Kill(SIGKILL);
  for (pid_t pid : all) {
    ::kill(pid, SIGKILL);
  }
  REQUIRE(front.Wait(kLimit));
  for (pid_t pid : all) {
    INFO(pid << " " << NameOf(pid));
    REQUIRE(Eventually([pid] { return StateOf(pid) == '-'; }, kLimit));
  }
}

}  // namespace

std::vector<BatchJob> ShuffledJobs(std::mt19937& random) {
  std::vector<BatchJob> jobs;
  std::copy_if(BatchJobs().begin(), BatchJobs().end(), std::back_inserter(jobs),
               [](const BatchJob& job) {
                 return !job.only_by_name && IsAvailable(job);
               });
  std::shuffle(jobs.begin(), jobs.end(), random);
  return jobs;
}

Spawn InDirectory(const std::string& directory) {
  std::filesystem::create_directories(directory + "/work");
  Spawn spawn;
  spawn.directory = directory + "/work";
  spawn.out = directory + "/out";
  spawn.err = directory + "/err";
  return spawn;
}

RunResult ResultIn(const std::string& directory,
                   const std::optional<int>& end) {
  return ResultOf(directory, Describe(end), "^ssirun: ");
}

Undisturbed::Undisturbed(const BatchJob& job) {
  TemporaryDirectory directory;
  Spawn spawn = InDirectory(directory.path());
  spawn.command = {"bash", "-c", job.script};
  const auto begin = std::chrono::steady_clock::now();
  Child child(spawn);
  auto end = child.Wait(kLimit);
  lasted = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::steady_clock::now() - begin);
  REQUIRE(end);
  result = ResultIn(directory.path(), end);
}

InterruptedRun::InterruptedRun(const Cluster& cluster, const BatchJob& job)
    : cluster_(cluster), job_(job) {}

bool InterruptedRun::SaveAndKill(std::chrono::milliseconds moment,
                                 std::chrono::milliseconds more) {
  Spawn spawn = InDirectory(directory_.path());
  spawn.environment = cluster_.environment();
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssirun",
                   "--checkpoint",
                   directory_.path() + "/checkpoints",
                   "--every",
                   "0",
                   "bash",
                   "-c",
                   job_.script};
  Child front(spawn);
  (void)Eventually([&] { return !front.Runs(); }, moment);
  Output saved;
  do {
    saved =
        cluster_.Ssictl({"checkpoint", std::to_string(front.pid())}, kLimit);
  } while (IsUnknown(saved) && front.Runs());  // its node hears of it soon
  if (IsUnknown(saved) || saved.err.ends_with(": the job has ended\n")) {
    CHECK(front.Wait(kLimit));
    return false;
  }
  INFO("ssictl checkpoint: " << saved.out << saved.err);
  REQUIRE(Describe(saved.status) == "exit 0");
  (void)Eventually([&] { return !front.Runs(); }, more);
  KillAllOf(front);
  return true;
}

RunResult InterruptedRun::Restart(const std::string& home) {
  // Its output goes on in the file where it was: said of one stream, and true
  // of the other.
  Spawn spawn;
  spawn.command = {"sh",
                   "-c",
                   R"(exec "$0" --restart "$1" --rollback 2>>"$2")",
                   std::string(SSI_BIN_DIR) + "/ssirun",
                   directory_.path() + "/checkpoints",
                   directory_.path() + "/err"};
  spawn.environment = cluster_.environment();
  spawn.environment["SSI_CONTROL"] = cluster_.runtime_dir() +
                                     (home == "n1" ? "" : "/local/" + home) +
                                     "/control";
  spawn.out = "/dev/null";
  spawn.err = directory_.path() + "/restart";
  Child front(spawn);
  auto end = front.Wait(kLimit);
  return ResultIn(directory_.path(), end);
}

void CheckAtRandomMoment(const Cluster& cluster, const BatchJob& job,
                         const Undisturbed& expected, std::mt19937& random) {
  std::uniform_int_distribution<std::int64_t> moments(0,
                                                      expected.lasted.count());
  const std::string home = random() % 2 == 0 ? "n1" : "n2";
  // The machine may be faster now than it was for the first run.
  constexpr int kMostTries = 10;
  for (int i = 1; i <= kMostTries; ++i) {
    const std::chrono::milliseconds moment(moments(random) / i);
    const std::chrono::milliseconds more(moments(random));
    INFO(job.name << " of " << expected.lasted.count() << " ms: saved after "
                  << moment.count() << " ms, killed " << more.count()
                  << " ms later, restarted on " << home);
    InterruptedRun run(cluster, job);
    if (run.SaveAndKill(moment, more)) {
      CheckSame(expected.result, run.Restart(home));
      return;
    }
  }
  FAIL(job.name << " always ended before it could be saved");
}

}  // namespace ssi::test
