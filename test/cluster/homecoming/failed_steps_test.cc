// Fails each step of a migration in turn. Before GO the program continues at
// the source. After GO it continues at the target.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>

#include <catch2/catch.hpp>

#include "base/fault.h"
#include "base/unique_fd.h"
#include "cluster/errors/errors_support.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

enum class Route { kThere, kBack, kOnward };

struct Step {
  Route route;
  std::string_view point;
  bool after_go = false;
  bool sample = false;
};

constexpr auto kSteps = std::to_array<Step>({
    {Route::kThere, "guest.asked"},
    {Route::kThere, "home.freezing"},
    {Route::kThere, "home.sending"},
    {Route::kThere, "guest.image"},
    {Route::kThere, "guest.contents"},
    {Route::kThere, "guest.registers", false, true},
    {Route::kThere, "guest.rebuilt"},
    {Route::kThere, "home.unmapping", true, true},
    {Route::kBack, "guest.freezing"},
    {Route::kBack, "guest.sending"},
    {Route::kBack, "guest.held"},
    {Route::kBack, "home.arrived"},
    {Route::kBack, "home.refilled"},
    {Route::kBack, "home.registers", false, true},
    {Route::kBack, "home.clocks", true},
    {Route::kBack, "home.leaving_agent", true, true},
    {Route::kOnward, "guest.onward"},
    {Route::kOnward, "guest.freezing"},
    {Route::kOnward, "guest.sending"},
    {Route::kOnward, "guest.held", false, true},
    {Route::kOnward, "guest.image"},
    {Route::kOnward, "guest.contents"},
    {Route::kOnward, "guest.registers"},
    {Route::kOnward, "guest.rebuilt"},
});

bool IsHomes(std::string_view point) {
  return point.starts_with("home.");
}

// Answers each line with all that it has read so far, from wherever it is.
const CommandLine kAnswers = {
    "perl", "-e",
    "$| = 1; while (<STDIN>) {chomp; $all .= $_; print qq($all\\n)}"};

class Talk {
 public:
  Talk(const Cluster& cluster, const std::string& name, std::string_view fault)
      : name_(cluster.directory() + "/" + name) {
    spawn_.in = name_ + ".in";
    spawn_.out = name_ + ".out";
    spawn_.err = name_ + ".err";
    REQUIRE(::mkfifo(spawn_.in.c_str(), 0600) == 0);
    until_ = UniqueFd(::open(spawn_.in.c_str(), O_RDWR | O_CLOEXEC));
    if (!fault.empty()) {
      spawn_.environment["SSI_FAULT"] = std::string(fault) + "#1=fail";
    }
    job_.emplace(cluster, CommandLine{}, kAnswers, spawn_);
    REQUIRE(job_->CommandPid() > 0);
  }
  bool Answers(const std::string& word) {
    all_ += word;
    expected_ += all_ + "\n";
    std::string line = word + "\n";
    return ::write(until_.get(), line.data(), line.size()) ==
               static_cast<ssize_t>(line.size()) &&
           Eventually([this] { return ReadAllOf(spawn_.out) == expected_; },
                      20s);
  }
  void End() {
    until_.Reset();
    CHECK(Describe(job_->front().Wait(30s)) == "exit 0");
    CHECK(ReadAllOf(spawn_.out) == expected_);
  }
  [[nodiscard]] std::string Err() const { return ReadAllOf(spawn_.err); }
  Job& job() { return *job_; }

 private:
  std::string name_;
  Spawn spawn_;
  UniqueFd until_;
  std::string all_;
  std::string expected_;
  std::optional<Job> job_;
};

void Check(const Cluster& cluster, const Step& step) {
  std::string point(step.point);
  bool by_home = IsHomes(step.point);
  // Home passes this one on its way there already.
  Talk talk(cluster, point, by_home ? step.point : "");
  INFO(point);
  REQUIRE(talk.Answers("a"));
  if (step.route != Route::kThere) {
    REQUIRE(talk.job().MoveTo("n2"));
    REQUIRE(talk.Answers("b"));
  }
  std::string from = step.route == Route::kThere ? "n1" : "n2";
  std::string to = step.route == Route::kThere  ? "n2"
                   : step.route == Route::kBack ? "n1"
                                                : "n3";
  CHECK(talk.job().MoveTo(to) == step.after_go);
  INFO(talk.job().last_refusal() << talk.Err());
  if (!step.after_go) {
    CHECK_THAT(talk.job().last_refusal(), Contains("fails for a test"));
  }
  const std::string& at = step.after_go ? to : from;
  for (const char* node : {"n2", "n3"}) {
    if (step.route == Route::kOnward || node != std::string("n3")) {
      CHECK(cluster.WaitForBodies(node, node == at ? 1 : 0));
    }
  }
  CHECK(talk.Answers("c"));
  if (at != "n1") {
    CHECK(Eventually([&] { return talk.job().MoveTo("n1"); }, 20s));
    CHECK(cluster.WaitForBodies("n2", 0));
    CHECK(talk.Answers("d"));
  }
  talk.End();
  CHECK(talk.Err().empty() == (point != "home.clocks"));
}

void CheckAll(bool sample) {
  SECTION("of home") {
    Cluster cluster;
    for (const auto& step : kSteps) {
      if (step.sample == sample && IsHomes(step.point)) {
        Check(cluster, step);
      }
    }
  }
  for (const auto& step : kSteps) {
    if (step.sample == sample && !IsHomes(step.point)) {
      DYNAMIC_SECTION(step.point << " " << static_cast<int>(step.route)) {
        std::string node = step.route == Route::kThere ? "n2"
                           : step.route == Route::kOnward &&
                                   (step.point == "guest.image" ||
                                    step.point == "guest.contents" ||
                                    step.point == "guest.registers" ||
                                    step.point == "guest.rebuilt")
                               ? "n3"
                               : "n2";
        Environment fault("SSI_LOCAL_FAULT",
                          node + ":" + std::string(step.point) + "#1=fail");
        Cluster cluster(step.route == Route::kOnward ? 3 : 2);
        Check(cluster, step);
      }
    }
  }
}

TEST_CASE("some steps of a migration fail", "[sample][homecoming]") {
  CheckAll(true);
}
TEST_CASE("each remaining step of a migration fails", "[homecoming]") {
  CheckAll(false);
}

// shmat(2) is home's: where the process computes, no memory has that number.
TEST_CASE("a call that needs home waits for the next migration attempt",
          "[sample][homecoming]") {
  Environment fault("SSI_LOCAL_FAULT", "n2:guest.sending#1=fail");
  Cluster cluster;
  auto run = cluster.Ours(
      {std::string(SSI_BIN_DIR) + "/ssirun", "--on", "n2", "perl", "-e",
       "$id = shmget(0, 9, 0600); shmwrite($id, q(home), 0, 4) or die; "
       "shmread($id, $all, 0, 4); print $all; shmctl($id, 0, 0)"});
  const auto result = RunToEnd(run);
  CHECK(Describe(result.status) == "exit 0");
  CHECK(result.out == "home");
  CHECK(result.err.empty());
  CHECK_THAT(cluster.log("n2"), Contains("fails for a test"));
}

}  // namespace
}  // namespace ssi::test
