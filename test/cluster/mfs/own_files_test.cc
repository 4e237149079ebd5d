// A process on node N uses the files below MOUNT/N directly, and the balancer
// takes it there.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/mfs/mounted.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

Words Python(const std::string& script, const Words& arguments) {
  Words words = {"python3", "-S",
                 std::string(SSI_SOURCE_DIR) + "/test/cluster/mfs/" + script};
  words.insert(words.end(), arguments.begin(), arguments.end());
  return words;
}

class DataNodes {
 public:
  explicit DataNodes(Words options = {})
      : cluster_(3, std::move(options)), mount_(cluster_, Path("mfs")) {
    for (const char* node : {"n2", "n3"}) {
      std::filesystem::create_directory(On(node));
      std::ofstream(On(node) + "/kept") << "text";
    }
  }

  [[nodiscard]] const Cluster& cluster() const { return cluster_; }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return directory_.path() + "/" + name;
  }
  // A directory in the node's own /tmp, which no other node has.
  [[nodiscard]] std::string On(const std::string& node) const {
    return mount_.point() + "/" + node + "/tmp/data";
  }
  // Returns the status and the output.
  [[nodiscard]] std::string Run(Words launcher, const Words& command) const {
    launcher.insert(launcher.end(), command.begin(), command.end());
    const Output run = RunToEnd(cluster_.Ours(launcher), 90s);
    return Describe(run.status) + "\n" + run.out + run.err;
  }
  [[nodiscard]] Words Ssirun(const std::string& node) const {
    return {std::string(SSI_BIN_DIR) + "/ssirun", "--on", node, "--stats",
            Path("stats")};
  }
  [[nodiscard]] std::uint64_t CallsAtHome() const {
    const wire::JobStats job = StatsOfJob(Path("stats"));
    std::uint64_t calls = 0;
    for (const auto& process : job.processes()) {
      for (const auto& of_class : process.classes()) {
        calls += of_class.count() - of_class.answered_there();
      }
    }
    return calls;
  }
  [[nodiscard]] Words Moves() const {
    const wire::ProcessStats process = StatsOf(Path("stats"));
    Words moves;
    for (const auto& hop : process.hops()) {
      if (hop.moved()) {
        moves.push_back(hop.to());
      }
    }
    return moves;
  }

 private:
  TemporaryDirectory directory_;
  Cluster cluster_;
  Mount mount_;
};

TEST_CASE("a process on the files' node makes no calls at home", "[sample]") {
  SkipWithoutFuse();
  const DataNodes nodes;
  const auto calls_for = [&nodes](const std::string& node, const char* rounds) {
    CHECK(nodes.Run(nodes.Ssirun(node),
                    Python("file_work.py", {rounds, nodes.On("n3")})) ==
          "exit 0\n");
    CHECK(nodes.Moves() == Words{node});
    return nodes.CallsAtHome();
  };
  CHECK(calls_for("n3", "200") <= calls_for("n3", "20") + 20);
  CHECK(calls_for("n2", "30") > calls_for("n2", "20") + 100);
}

TEST_CASE("cp -a on the files' node makes no calls at home", "[sample]") {
  SkipWithoutFuse();
  const DataNodes nodes;
  const auto calls_for = [&nodes](const std::string& rounds) {
    const std::string from = nodes.On("n2") + "/" + rounds;
    const std::string fill =
        "mkdir $0 && cd $0 && for i in $(seq $1); do mkdir -m 750 $i; "
        "seq $i >$i/file; chmod 604 $i/file; ln -s file $i/link; done";
    REQUIRE(nodes.Run({}, {"sh", "-c", fill, from, rounds}) == "exit 0\n");
    CHECK(nodes.Run(nodes.Ssirun("n2"), {"cp", "-a", from, from + ".copy"}) ==
          "exit 0\n");
    const std::string list =
        "cd $0 && find . -printf '%p %m %T@ %l\\n' | sort && cat */file";
    CHECK(nodes.Run({}, {"sh", "-c", list, from + ".copy"}) ==
          nodes.Run({}, {"sh", "-c", list, from}));
    return nodes.CallsAtHome();
  };
  CHECK(calls_for("300") <= calls_for("100") + 20);
}

TEST_CASE("opens on the files' node give what they give at home", "[sample]") {
  SkipWithoutFuse();
  const DataNodes nodes;
  const Words steps = Python("open_steps.py", {nodes.On("n2"), "1"});
  const std::string native = nodes.Run({}, steps);
  CHECK_THAT(native, Catch::StartsWith("exit 0"));
  CHECK(nodes.Run(nodes.Ssirun("n2"), steps) == native);
  CHECK(CallsOf(StatsOfJob(nodes.Path("stats")), "shared file", "openat") >
        1200);
}

TEST_CASE("a process is moved to and from its files") {
  SkipWithoutFuse();
  const DataNodes nodes;
  const Words steps = Python("open_steps.py", {nodes.On("n2"), "2"});
  const std::string native = nodes.Run({}, steps);
  Spawn output;
  output.out = nodes.Path("out");
  output.err = nodes.Path("err");
  int moves = 0;
  // On a busy machine, fewer migrations fit into one run.
  for (int run = 0; run < 5 && moves <= 20; ++run) {
    Job job(nodes.cluster(), {"--on", "n2"}, steps, output);
    REQUIRE(job.CommandPid() > 0);
    while (job.front().Runs()) {
      for (const char* node : {"n1", "n2", "n3", "n2"}) {
        moves += job.MoveTo(node) ? 1 : 0;
      }
    }
    const std::string status = Describe(job.front().Wait(0s));
    CHECK(status + "\n" + ReadAllOf(nodes.Path("out")) +
              ReadAllOf(nodes.Path("err")) ==
          native);
  }
  CHECK(moves > 20);
}

TEST_CASE("the balancer takes a process to its files", "[sample]") {
  SkipWithoutFuse();
  const DataNodes nodes({"--balance"});
  Job job(nodes.cluster(), {"--stats", nodes.Path("stats")},
          Python("file_work.py", {"stop", nodes.On("n3")}));
  REQUIRE(nodes.cluster().WaitForBodies("n3", 1, 60s));
  CHECK(nodes.cluster().SeenComputing("n3"));
  CHECK_THAT(
      nodes.cluster().Ssictl({"why", std::to_string(job.CommandPid())}).out,
      Catch::Contains("its files are on n3"));
  std::ofstream(nodes.On("n3") + "/stop").close();
  CHECK(Describe(job.front().Wait(30s)) == "exit 0");
  CHECK(nodes.Moves() == Words{"n3"});
}

TEST_CASE("an adopted process is taken to its files") {
  SkipWithoutFuse();
  const DataNodes nodes({"--balance"});
  REQUIRE(nodes.cluster().Ssictl({"adopt"}).status == 0);
  Spawn spawn;
  spawn.command = Python("file_work.py", {"stop", nodes.On("n3")});
  Child process(spawn);
  CHECK(nodes.cluster().WaitForBodies("n3", 1, 60s));
  std::ofstream(nodes.On("n3") + "/stop").close();
  CHECK(Describe(process.Wait(30s)) == "exit 0");
}

TEST_CASE("a process between two equally busy data nodes stays") {
  SkipWithoutFuse();
  const DataNodes nodes({"--balance"});
  Job job(nodes.cluster(), {"--stats", nodes.Path("stats")},
          Python("file_work.py", {"600", nodes.On("n2"), nodes.On("n3")}));
  CHECK(Describe(job.front().Wait(90s)) == "exit 0");
  CHECK(nodes.Moves().empty());
}

}  // namespace
}  // namespace ssi::test
