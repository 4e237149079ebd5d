#include "cluster/checkpoint/changed_world.h"

#include <csignal>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr auto kLimit = 30s;
constexpr const char* kFunctions = R"(
await() { until [ -e "$ROOT/$1" ]; do sleep .02; done; }
pause() { : >"$ROOT/paused"; await go; }
unlocked() {
  local store=$SAVED/.ssi-checkpoints
  [ -d "$store" ] || store=$SAVED
  flock "$store/lock" "$@"
}
list() {
  find . -printf '%p %y %m %n %l\n' | sort
  find . -type f -size -30M -exec cksum {} + | sort
}
)";

class World {
 public:
  World(const Cluster& cluster, const std::string& base,
        const std::string& name, const Situation& situation)
      : cluster_(cluster),
        base_(base),
        root_(base + "/" + name),
        situation_(situation) {
    fs::create_directories(root_ + "/work");
    fs::create_directories(root_ + "/scratch/1");
    std::ofstream(root_ + "/job") << "set -e" << kFunctions << situation.job
                                  << "\n: >$ROOT/done; await end; exit 7\n";
    Must(situation.setup);
  }

  void RunNatively() const {
    Must("touch ../go ../end");
    const Output run =
        RunToEnd(Bash(situation_.start, {"bash", root_ + "/job"}));
    INFO(run.err);
    REQUIRE(Describe(run.status) == "exit 7");
  }

  void SaveAndKill() const {
    // A checkpoint copies all that is less than a second older than its job.
    const auto aged = std::chrono::steady_clock::now() +
                      (situation_.has_old_files ? 1100ms : 0ms);
    REQUIRE(Eventually([&] { return std::chrono::steady_clock::now() >= aged; },
                       kLimit));
    Spawn spawn = Bash(situation_.start,
                       {Ssirun(), "--on", "n2", "--checkpoint", Checkpoints(),
                        "--every", "0", "bash", root_ + "/job"});
    spawn.err = "/dev/null";
    Child job(spawn);
    REQUIRE(Eventually(
        [&] {
          return fs::exists(root_ + "/paused") &&
                 !cluster_.Bodies("n2").empty();
        },
        kLimit));
    const Output saved =
        cluster_.Ssictl({"checkpoint", std::to_string(job.pid())}, kLimit);
    INFO(saved.err);
    REQUIRE(Describe(saved.status) == "exit 0");
    if (situation_.runs_on) {
      Must("touch ../go; await done");
    }
    job.Kill(SIGKILL);
    REQUIRE(job.Wait(kLimit));
    REQUIRE(cluster_.WaitForBodies("n2", 0));
    Must("unlocked touch ../go ../end");
  }

  void Restart() const {
    Must(situation_.change);
    const std::vector<std::string> ssirun = {Ssirun(), "--restart",
                                             Checkpoints()};
    if (!situation_.refused.empty()) {
      const std::string before = Must("list; cat ../out");
      const Output refused = RunToEnd(Bash(situation_.refused, ssirun));
      CHECK(Describe(refused.status) == "exit 125");
      CHECK_THAT(refused.err, Catch::Contains(situation_.refusal));
      CHECK(Must("list; cat ../out") == before);
    }
    const Output run = RunToEnd(Bash(situation_.restart, ssirun));
    INFO(run.err);
    CHECK(Describe(run.status) == "exit 7");
    CHECK_THAT(run.err, Catch::Contains(situation_.notice));
    Must(situation_.check);
    Must("unlocked chmod -R u+rwX $ROOT $NATIVE");
  }

 private:
  static std::string Ssirun() { return std::string(SSI_BIN_DIR) + "/ssirun"; }
  [[nodiscard]] std::string Checkpoints() const {
    return root_ + "/" + situation_.checkpoints;
  }

  // `arguments` get /dev/null as standard output unless `command` says
  // otherwise.
  [[nodiscard]] Spawn Bash(const std::string& command,
                           std::vector<std::string> arguments = {}) const {
    const std::string quiet = arguments.empty() ? "" : "exec >/dev/null\n";
    arguments.insert(arguments.begin(),
                     {"bash", "-ec", kFunctions + quiet + command, "bash"});
    Spawn spawn = cluster_.Ours(std::move(arguments));
    spawn.directory = root_ + "/work";
    spawn.environment["ROOT"] = root_;
    spawn.environment["SAVED"] = Checkpoints();
    spawn.environment["NATIVE"] = base_ + "/native";
    spawn.environment["TMPDIR"] = root_ + "/scratch/1";
    return spawn;
  }

  std::string Must(const std::string& command) const {
    const Output run = RunToEnd(Bash(command));
    INFO(command << "\n" << run.out << run.err);
    CHECK(Describe(run.status) == "exit 0");
    return run.out;
  }

  const Cluster& cluster_;
  std::string base_;
  std::string root_;
  const Situation& situation_;
};

}  // namespace

void CheckSituations(const std::vector<Situation>& situations) {
  (void)CriuOrSkip();
  const Cluster cluster;
  for (const Situation& situation : situations) {
    INFO(situation.name);
    const TemporaryDirectory base;
    World(cluster, base.path(), "native", situation).RunNatively();
    const World world(cluster, base.path(), "ssi", situation);
    world.SaveAndKill();
    world.Restart();
  }
}

}  // namespace ssi::test
