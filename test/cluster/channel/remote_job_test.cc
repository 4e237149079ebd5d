// Two processes of one job on the same node: they share the connection to home,
// and neither holds up or ends the other.
#include <signal.h>
#include <sys/stat.h>

#include <fstream>
#include <optional>
#include <string>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Each says who it is, and waits for FOLDER/go. The one writes 100 MB in five
// writes, and then says so; the other makes small calls until then.
const char* const kPrelude = R"(
use Time::HiRes "sleep";
my ($role, $folder) = @ARGV;
sub say_to { open my $f, ">", "$folder/$_[0].new" or die; print $f $_[1];
             close $f; rename "$folder/$_[0].new", "$folder/$_[0]" or die }
say_to "$role.pid", $$;
sleep 0.01 until -e "$folder/go";
)";
const char* const kWriter = R"(
my $part = join "", map { chr(65 + $_) x 1048576 } 0 .. 19;
open my $out, ">", "$folder/large" or die;
say_to "writing", "it";
for (1 .. 5) {
  my $at = 0;
  $at += syswrite $out, $part, length($part) - $at, $at while $at < length $part;
}
say_to "written", "all";
)";
const char* const kCaller = R"(
sleep 0.001 until -e "$folder/writing";
my $calls = 0;
$calls++ until -e "$folder/written";
say_to "calls", $calls;
)";

class TwoInOneRemoteJob {
 public:
  TwoInOneRemoteJob() {
    std::string one = kPrelude;
    one += kWriter;
    std::string other = kPrelude;
    other += kCaller;
    job_.emplace(cluster_, std::vector<std::string>{},
                 std::vector<std::string>{"sh", "-c",
                                          "perl -e \"$1\" writer \"$3\" & "
                                          "perl -e \"$2\" caller \"$3\" & wait",
                                          "sh", one, other, directory_});
    writer = Started("writer");
    caller = Started("caller");
    for (pid_t pid : {writer, caller}) {
      auto moved = cluster_.Ssictl({"migrate", std::to_string(pid), "n2"});
      INFO(moved.out << moved.err);
      REQUIRE(Describe(moved.status) == "exit 0");
    }
    REQUIRE(cluster_.WaitForBodies("n2", 2));
  }

  void Go() const { std::ofstream(directory_ + "/go") << "go"; }
  [[nodiscard]] std::string Read(const std::string& name) const {
    return ReadAllOf(directory_ + "/" + name);
  }
  Cluster& cluster() { return cluster_; }
  Job& job() { return *job_; }

  pid_t writer = -1;
  pid_t caller = -1;

 private:
  pid_t Started(const std::string& role) {
    REQUIRE(Eventually([&] { return !Read(role + ".pid").empty(); }, 20s));
    return std::stoi(Read(role + ".pid"));
  }

  Cluster cluster_;
  std::string directory_ = cluster_.directory();
  std::optional<Job> job_;
};

std::string AllWritten() {
  std::string all;
  for (int i = 0; i < 100; ++i) {
    all.append(1 << 20, static_cast<char>('A' + i % 20));
  }
  return all;
}

TEST_CASE("one process writes 100 MB while its sibling makes small calls",
          "[sample][camp]") {
  TwoInOneRemoteJob two;
  two.Go();
  CHECK(Describe(two.job().front().Wait(60s)) == "exit 0");
  CHECK(two.Read("large") == AllWritten());
  // Not one for each of the five writes, as if they had waited for each other.
  CHECK(std::stoi(two.Read("calls")) > 25);
  CHECK(two.cluster().WaitForBodies("n2", 0));
}

TEST_CASE("one process of a remote job is killed and the other continues",
          "[sample][camp]") {
  TwoInOneRemoteJob two;
  ::kill(two.caller, SIGKILL);
  REQUIRE(two.cluster().WaitForBodies("n2", 1));
  const auto left = two.cluster().Bodies("n2");
  two.Go();
  REQUIRE(Eventually([&] { return !two.Read("large").empty(); }, 20s));
  CHECK((two.cluster().Bodies("n2") == left ||
         two.cluster().Bodies("n2").empty()));
  CHECK(Describe(two.job().front().Wait(60s)) == "exit 0");
  CHECK(two.Read("large") == AllWritten());
  CHECK(two.cluster().WaitForBodies("n2", 0));
}

}  // namespace
}  // namespace ssi::test
