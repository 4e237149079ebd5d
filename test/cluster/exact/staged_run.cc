#include "cluster/exact/staged_run.h"

#include <chrono>
#include <fstream>
#include <utility>

#include <catch2/catch.hpp>

namespace ssi::test {

namespace {

constexpr std::chrono::seconds kStageLimit{60};

Output RunWithoutPauses(const std::vector<std::string>& command) {
  const TemporaryDirectory directory;
  for (const char* stage : {"ready", "away", "done"}) {
    std::ofstream(directory.path() + "/" + stage).close();
  }
  Spawn spawn;
  spawn.command = command;
  spawn.directory = directory.path();
  return RunToEnd(spawn, kStageLimit);
}

}  // namespace

std::string GuestPath(const std::string& name) {
  return std::string(SSI_GUEST_DIR) + "/" + name;
}

std::vector<std::string> Python(const std::string& script,
                                const std::string& argument) {
  constexpr const char* kPreamble = R"(
import os, sys, time
sys.excepthook = lambda kind, error, trace: print("FAIL", trace.tb_lineno, repr(error), file=sys.stderr)
def stage(name, start=os.getcwd()):
    print(name, flush=True)
    while not os.path.exists(start + "/" + name): time.sleep(0.005)
)";
  return {"python3", "-c", kPreamble + script, argument};
}

std::vector<std::string> StagedRun::Ssirun() {
  return {std::string(SSI_BIN_DIR) + "/ssirun", "--stats", "stats"};
}

StagedRun::StagedRun(const Cluster& cluster,
                     const std::vector<std::string>& command,
                     std::vector<std::string> launcher)
    : cluster_(cluster), native_(RunWithoutPauses(command)) {
  INFO("natively: " << native_.err);
  REQUIRE(Describe(native_.status) == "exit 0");
  launcher.insert(launcher.end(), command.begin(), command.end());
  Spawn spawn = cluster.Ours(std::move(launcher));
  spawn.directory = directory();
  spawn.out = directory() + "/out";
  spawn.err = directory() + "/err";
  child_.emplace(spawn);
  Await("ready");
}

void StagedRun::MoveTo(const std::string& node) const {
  const Output moved =
      cluster_.Ssictl({"migrate", std::to_string(pid()), node});
  INFO(moved.err);
  REQUIRE(Describe(moved.status) == "exit 0");
  REQUIRE(cluster_.WaitForBodies("n2", node == "n2" ? 1 : 0, kStageLimit));
}

void StagedRun::Release(const std::string& stage) const {
  std::ofstream(directory() + "/" + stage).close();
}

void StagedRun::Await(const std::string& stage) const {
  auto is_reached = [&] {
    return ReadAllOf(directory() + "/out").contains(stage + "\n");
  };
  auto has_failed = [this] {
    return ReadAllOf(directory() + "/err").contains("FAIL");
  };
  (void)Eventually([&] { return is_reached() || has_failed(); }, kStageLimit);
  INFO("stage " << stage << ": " << ReadAllOf(directory() + "/err"));
  REQUIRE(is_reached());
}

void StagedRun::CheckEnd() {
  Await("done");
  Release("done");
  CHECK(Describe(child_->Wait(kStageLimit)) == "exit 0");
  CHECK(ReadAllOf(directory() + "/out") == native_.out);
  CHECK(ReadAllOf(directory() + "/err") == native_.err);
}

void StagedRun::AwaitOnN2(const std::string& stage) const {
  Await(stage);
  REQUIRE(cluster_.WaitForBodies("n2", 1, kStageLimit));
}

void StagedRun::StayOnN2() {
  MoveTo("n2");
  const auto arrived = cluster_.Bodies("n2");
  Release("ready");
  Await("done");
  // Children's bodies take a moment to go.
  CHECK(Eventually([&] { return cluster_.Bodies("n2") == arrived; },
                   kStageLimit));
  CheckEnd();
}

void StagedRun::FinishOnN2() {
  MoveTo("n2");
  Release("ready");
  CheckEnd();
}

}  // namespace ssi::test
