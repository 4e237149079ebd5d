// What the signals of a batch system do to a job under plain ssirun.
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Words = std::vector<std::string>;

// Computes until the file "stop" exists. Its handler waits for "exit".
constexpr const char* kProgram = R"(
import os, signal, time
def on_term(*_):
    with open('handled', 'a') as log: log.write('TERM\n')
    while not os.path.exists('exit'): time.sleep(0.01)
    os._exit(0)
signal.signal(signal.SIGTERM, on_term)
data = bytes(range(256)) * 40000
print('begun', flush=True)
while not os.path.exists('stop'): sum(data)
print(sum(data))
)";
constexpr const char* kNativeOutput = "begun\n1305600000\n";

// Which processes the batch system signals, besides the first.
enum class Reach { kTask, kTree };

void Signal(pid_t root, Reach reach, std::initializer_list<int> signals) {
  auto all =
      reach == Reach::kTree ? AllDescendantsOf(root) : std::vector<pid_t>();
  all.push_back(root);
  for (const int signal : signals) {
    for (const pid_t pid : all) {
      ::kill(pid, signal);
    }
  }
}

void Cancel(pid_t root, Reach reach) {
  Signal(root, reach, {SIGTERM, SIGCONT, SIGTERM});
}

unsigned long TicksBelow(pid_t root) {
  unsigned long ticks = 0;
  for (const pid_t pid : DescendantsOf(root)) {
    // A guest's name is that of its program, too.
    ticks += NameOf(pid).starts_with("python") ? UserTicks(pid) : 0;
  }
  return ticks;
}

bool ComputesBelow(pid_t root) {
  const auto before = TicksBelow(root);
  return Eventually([&] { return TicksBelow(root) > before + 20; }, 10s);
}

class Site {
 public:
  Child StartNode(const std::string& name,
                  const std::string& allocation) const {
    Spawn spawn;
    spawn.command = {std::string(SSI_BIN_DIR) + "/ssid",
                     "--foreground",
                     "--accept-jobs",
                     "--name",
                     name,
                     "--listen",
                     "127.0.0.1:0",
                     "--owner",
                     "share",
                     "--grace",
                     "5",
                     "--key",
                     cluster.runtime_dir() + "/local/key",
                     "--join",
                     cluster.address("n1")};
    spawn.environment = cluster.environment();
    spawn.environment["SSI_RUNTIME_DIR"] = cluster.directory() + "/" + name;
    spawn.environment["PATH"] = cluster.directory();  // no squeue
    spawn.environment["SSI_CRIU"] = criu_;
    if (!allocation.empty()) {
      spawn.environment["SLURM_JOB_ID"] = allocation;
      spawn.environment["SLURMD_NODENAME"] = name;
    }
    spawn.err = cluster.directory() + "/" + name + ".log";
    spawn.new_session = true;
    Child node(spawn);
    REQUIRE(Eventually(
        [&] { return cluster.Ssictl({"nodes"}).out.contains(name); }, 20s));
    return node;
  }

  void Run(Words options) {
    Spawn spawn;
    spawn.directory = work_.path();
    spawn.out = Path("out");
    spawn.err = Path("err");
    job_.emplace(cluster, std::move(options), Words{"python3", "-c", kProgram},
                 spawn);
    REQUIRE(Eventually([&] { return Read("out") == "begun\n"; }, 30s));
  }
  void Ask(const std::string& command, Words more = {}) {
    more.insert(more.begin(), {command, std::to_string(front().pid())});
    const Output asked = cluster.Ssictl(more);
    INFO(asked.err);
    REQUIRE(Describe(asked.status) == "exit 0");
  }
  std::string History() {
    return cluster.Ssictl({"why", std::to_string(front().pid())}).out;
  }

  void CheckFinishes() {
    Touch("stop");
    const auto status = front().Wait(20s);
    INFO(Read("err"));
    CHECK(Describe(status) == "exit 0");
    CHECK(Read("out") == kNativeOutput);
  }
  void CheckRestarts() const {
    Touch("stop");
    const Output again =
        RunToEnd(cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun",
                               "--restart", saved, "--rollback"}));
    CHECK_THAT(again.err, !Contains("already finished"));
    CHECK(Describe(again.status) == "exit 0");
    CHECK(Read("out") + again.out == kNativeOutput);
    CHECK(Read("handled").empty());
  }

  Child& front() { return job_->front(); }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return work_.path() + "/" + name;
  }
  [[nodiscard]] std::string Read(const std::string& name) const {
    return ReadAllOf(Path(name));
  }
  void Touch(const std::string& name) const {
    std::ofstream(Path(name)).flush();
  }

 private:
  std::string criu_ = CriuOrSkip();
  TemporaryDirectory work_;

 public:
  Cluster cluster{1, {"--grace", "5"}};
  std::string saved = cluster.directory() + "/saved";

 private:
  std::optional<Job> job_;
};

TEST_CASE_METHOD(Site, "work passes from worker to worker, and then home",
                 "[sample]") {
  const std::string engine = GENERATE("home", "criu");
  CAPTURE(engine);
  Child first = StartNode("first", "1");
  const Child sibling = StartNode("sibling", "1");
  const Child far = StartNode("far", "3");
  Child second = StartNode("second", "2");
  Run({"--engine", engine, "--near", "first,sibling,second"});
  Ask("migrate", {"first"});
  Cancel(first.pid(), Reach::kTree);
  CHECK(Describe(first.Wait(20s)) == "exit 0");
  CHECK(ComputesBelow(second.pid()));
  CHECK_THAT(History(), Contains("first -> second") && !Contains("-> n1"));
  sibling.Kill(SIGKILL);  // home still believes that it is up
  Cancel(second.pid(), Reach::kTree);
  CHECK(Describe(second.Wait(20s)) == "exit 0");
  CHECK(ComputesBelow(front().pid()));
  CheckFinishes();
}

TEST_CASE_METHOD(Site, "expel and an ordinary node's end send guests home") {
  const Child worker = StartNode("worker", "1");
  const Child spare = StartNode("spare", "2");
  const Child desktop = StartNode("desktop", "");
  Run({"--on", "desktop"});
  REQUIRE(ComputesBelow(desktop.pid()));
  desktop.Kill(SIGTERM);
  CHECK(ComputesBelow(front().pid()));
  Ask("migrate", {"worker"});
  Spawn expel = cluster.Ours({std::string(SSI_BIN_DIR) + "/ssictl", "expel"});
  expel.environment["SSI_RUNTIME_DIR"] = cluster.directory() + "/worker";
  CHECK(Describe(RunToEnd(expel).status) == "exit 0");
  CHECK(ComputesBelow(front().pid()));
  CheckFinishes();
}

// Returns when the node is frozen.
void Suspend(pid_t node) {
  Signal(node, Reach::kTree, {SIGTSTP});
  REQUIRE(Eventually(
      [node] {
        return std::ranges::any_of(DescendantsOf(node), [](pid_t pid) {
          return NameOf(pid).starts_with("python") && StateOf(pid) == 't';
        });
      },
      10s));
  std::this_thread::sleep_for(2s);  // Slurm's own delay
  Signal(node, Reach::kTree, {SIGSTOP});
}

TEST_CASE_METHOD(Site, "a suspension may outlast the grace period") {
  const std::string engine = GENERATE("home", "criu");
  CAPTURE(engine);
  const Child worker = StartNode("worker", "1");
  Run({"--engine", engine});
  Ask("migrate", {"worker"});
  Suspend(worker.pid());
  CHECK_FALSE(front().Wait(10s));
  Signal(worker.pid(), Reach::kTree, {SIGCONT});
  CHECK(ComputesBelow(worker.pid()));
  CHECK_THAT(Read("err"),
             Catch::Matches("ssirun: .* has suspended worker;.*\n"));
  if (engine == "criu") {
    CheckFinishes();
  } else {
    Signal(worker.pid(), Reach::kTree, {SIGSTOP});  // unannounced
    CHECK(Describe(front().Wait(20s)) == "exit 125");
    Signal(worker.pid(), Reach::kTree, {SIGKILL});
  }
}

TEST_CASE_METHOD(Site, "what home has given up does not run after the thaw") {
  const std::string engine = GENERATE("home", "criu");
  CAPTURE(engine);
  const Child worker = StartNode("worker", "1");
  Run({"--engine", engine});
  Ask("migrate", {"worker"});
  REQUIRE(ComputesBelow(worker.pid()));
  ::kill(cluster.daemon("n1"), SIGSTOP);  // so that it does not hear
  Suspend(worker.pid());
  CHECK(Describe(front().Wait(20s)) == "exit 125");
  const auto frozen = TicksBelow(worker.pid());
  auto most = frozen;
  Touch("stop");
  Signal(worker.pid(), Reach::kTree, {SIGCONT});
  CHECK(Eventually(
      [&] {
        const auto ticks = TicksBelow(worker.pid());
        most = std::max(most, ticks);
        return ticks == 0;
      },
      20s));
  ::kill(cluster.daemon("n1"), SIGCONT);
  CHECK(most <= frozen + 1);
  CHECK(Read("out") == "begun\n");
}

TEST_CASE_METHOD(Site, "SIGTERM saves a job before its handler runs",
                 "[sample]") {
  const std::string engine = GENERATE("home", "criu");
  CAPTURE(engine);
  const Child worker = StartNode("worker", "1");
  Run({"--engine", engine, "--checkpoint", saved});
  Ask("migrate", {"worker"});
  REQUIRE(ComputesBelow(worker.pid()));
  Touch("exit");
  Cancel(front().pid(), Reach::kTask);
  CHECK(Describe(front().Wait(30s)) == "exit 0");
  CHECK(Read("handled") == "TERM\n");
  CHECK_THAT(Read("err"), Contains("the job is saved; `ssirun --restart"));
  CheckRestarts();
}

TEST_CASE_METHOD(Site, "a program that has got SIGTERM itself is not saved") {
  Run({"--checkpoint", saved, "--every", "1", "--keep", "1"});
  Ask("checkpoint");
  Signal(front().pid(), Reach::kTree, {SIGTERM});
  CHECK_FALSE(front().Wait(3s));  // periodic checkpoints fall due
  Touch("exit");
  CHECK(Describe(front().Wait(30s)) == "exit 0");
  CHECK(Read("handled") == "TERM\n");
  CHECK_THAT(Read("err"), Contains("was not saved") && Contains("--restart"));
  CheckRestarts();
}

TEST_CASE_METHOD(Site, "a failed save is reported, and SIGTERM still arrives") {
  Run({"--checkpoint", saved});
  Ask("checkpoint");
  std::filesystem::rename(saved, saved + ".moved");
  std::ofstream(saved).flush();
  Touch("exit");
  front().Kill(SIGTERM);
  CHECK(Describe(front().Wait(30s)) == "exit 0");
  CHECK(Read("handled") == "TERM\n");
  CHECK_THAT(Read("err"), Contains("SIGTERM: the job was not saved: "));
}

}  // namespace
}  // namespace ssi::test
