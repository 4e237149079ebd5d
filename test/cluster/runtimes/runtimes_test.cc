// Tests the migration of programs in containers, with an io_uring, and under
// the thread sanitizer. Each prints N and computes until the file "goN" exists,
// for N from 0 to 2.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/skipped.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Words = std::vector<std::string>;

// Runs a program natively, and then step by step on a cluster that shares its
// working directory.
class SteppedProgram {
 public:
  explicit SteppedProgram(Words command) {
    spawn_.command = std::move(command);
    spawn_.directory = shared_.path();
    spawn_.environment["HOME"] = shared_.path();
    ReleaseAll();
    native_ = RunToEnd(spawn_);
    for (const char* name : {"go0", "go1", "go2", "pid"}) {
      std::filesystem::remove(PathOf(name));
    }
    spawn_.out = cluster_.directory() + "/out";
    spawn_.err = cluster_.directory() + "/err";
  }

  // Returns false, and skips the case, if the program cannot start natively.
  bool Start(const Words& options = {}) {
    if (native_.out.empty()) {
      MarkSkipped(spawn_.command[0] + " does not run here: " + native_.err);
      return false;
    }
    job_.emplace(cluster_, options, spawn_.command, spawn_);
    AwaitStep("0");
    const std::string inner = ReadAllOf(PathOf("pid"));
    pid_ = inner.empty() ? std::to_string(job_->CommandPid()) : inner;
    return true;
  }

  // Makes one step away, one at home, and leaves again for the last.
  void Travel() {
    Leave();
    Release("0");
    AwaitStep("1");
    CHECK(cluster_.SeenComputing("n2"));
    CHECK(ErrorOf({"home", pid_}) == "");
    CHECK(cluster_.WaitForBodies("n2", 0));
    Release("1");
    AwaitStep("2");
    Leave();
  }

  // Returns the refusal, or "".
  std::string Migrate() { return ErrorOf({"migrate", pid_, "n2"}); }

  // Compares the result with the native one, and returns standard error.
  std::string Finish(const std::string& status = "exit 0") {
    ReleaseAll();
    const auto ended = job_->front().Wait(30s);
    INFO(native_.err << ReadAllOf(spawn_.err));
    CHECK(Describe(native_.status) == status);
    CHECK(Describe(ended) == status);
    CHECK(ReadAllOf(spawn_.out) == native_.out);
    return ReadAllOf(spawn_.err);
  }

  [[nodiscard]] bool ComputesAway() const {
    return cluster_.SeenComputing("n2");
  }

 private:
  // A slow migration reports its progress on standard error too.
  std::string ErrorOf(const Words& request) {
    const Output output = cluster_.Ssictl(request, 60s);
    const std::string status = Describe(output.status);
    return status == "exit 0" ? "" : status + ": " + output.err;
  }
  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return shared_.path() + "/" + name;
  }
  void Release(const std::string& step) {
    std::ofstream(PathOf("go" + step)) << "";
  }
  void ReleaseAll() {
    for (const char* step : {"0", "1", "2"}) {
      Release(step);
    }
  }
  void AwaitStep(const std::string& step) {
    const bool is_reached = Eventually(
        [&] {
          return ("\n" + ReadAllOf(spawn_.out)).ends_with("\n" + step + "\n");
        },
        20s);
    INFO(step << ": " << ReadAllOf(spawn_.out) << ReadAllOf(spawn_.err));
    REQUIRE(is_reached);
  }
  void Leave() {
    REQUIRE(Migrate() == "");
    CHECK(ComputesAway());
  }

  TemporaryDirectory shared_;
  Cluster cluster_{2, {"--shared", shared_.path()}};
  Spawn spawn_;
  Output native_;
  std::optional<Job> job_;
  std::string pid_;
};

void CheckTravels(const Words& command, const Words& options = {}) {
  CAPTURE(command, options);
  SteppedProgram program(command);
  if (program.Start(options)) {
    program.Travel();
    CHECK(program.Finish() == "");
  }
}

void CheckStays(const Words& command, const std::string& reason) {
  CAPTURE(command);
  SteppedProgram program(command);
  if (program.Start()) {
    CHECK_THAT(program.Migrate(), Contains(reason));
    program.Finish();
  }
}

std::string InContainer() {
  return std::string(SSI_SOURCE_DIR) + "/test/cluster/runtimes/in-container";
}
std::string RingGuest() {
  return std::string(SSI_GUEST_DIR) + "/io_ring";
}

TEST_CASE("a container keeps its ids and mounts in a shared directory",
          "[sample]") {
  CheckTravels({InContainer(), GENERATE("user", "covered")});
}

TEST_CASE("a container's mapped files migrate both ways", "[sample]") {
  CheckTravels({InContainer(), GENERATE("mount", "chroot", "pivot"), "map"});
}

TEST_CASE("a mapping that covers a shared directory needs --no-dfsa",
          "[sample]") {
  CheckStays({InContainer(), "covered", "map"}, "--no-dfsa");
  CheckTravels({InContainer(), "covered", "map"}, {"--no-dfsa"});
}

TEST_CASE("a program under apptainer migrates") {
  SkipTestWithout("apptainer");
  CheckTravels({InContainer(), "apptainer", "map"});
}

TEST_CASE("a program under bubblewrap migrates") {
  SkipTestWithout("bwrap");
  CheckTravels({InContainer(), "bwrap", "map"});
}

TEST_CASE("an idle io_uring stays at home and can be used", "[sample]") {
  CheckTravels({RingGuest(), GENERATE("plain", "polled")});
}

TEST_CASE("a shell sees the exit of a guest whose io_uring has a thread",
          "[sample]") {
  CheckTravels({"sh", "-c",
                R"(sh -c 'printf $$ >pid; exec "$0" exits' "$0"; exit $?)",
                RingGuest()});
}

TEST_CASE("an io_uring that refers to memory keeps its process at home",
          "[sample]") {
  CheckStays({RingGuest(), "pending"}, "requests in flight");
  CheckStays({RingGuest(), "fixed"}, "registered buffers");
  CheckStays({RingGuest(), "provided"}, "registered buffers");
  CheckStays({RingGuest(), "private"}, "not known to be idle");
}

TEST_CASE("Julia migrates with its io_urings") {
  SkipTestWithout("julia");
  CheckTravels({"julia", "-e", R"(
for step in 0:2
  println(step); flush(stdout)
  while !isfile("go$step"); sum(rand(10^6)); sleep(0.001); end
  print(read(`echo child $step`, String))
end)"});
}

TEST_CASE("Node.js migrates with its io_urings") {
  SkipTestWithout("node");
  CheckTravels({"node", "-e", R"(
(async () => {
  for (const step of "012") {
    console.log(step);
    while (!fs.existsSync("go" + step)) {
      for (let i = 0; i < 1e6; ++i) Math.random();
      await new Promise(done => setTimeout(done, 1));
    }
    console.log(await util.promisify(child_process.exec)("echo child " + step));
  }
})())"});
}

TEST_CASE("the thread sanitizer reports a race across migrations", "[sample]") {
  SteppedProgram program({std::string(SSI_GUEST_DIR) + "/data_race"});
  if (program.Start({"--on", "n2"})) {
    CHECK(program.ComputesAway());
    program.Travel();
    CHECK_THAT(program.Finish("exit 66"), Contains("data race"));
  }
}

}  // namespace
}  // namespace ssi::test
