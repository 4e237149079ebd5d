// Tests system calls on the fast path (src/fs/fast_path).
#include <signal.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/guests/node_witness.h"
#include "cluster/signals/subject.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

void CheckCalls(const ClusterWithDirectory& shared, Mode mode,
                const std::string& seconds) {
  INFO(NameOfMode(mode));
  Spawn in_it;
  in_it.directory = shared.directory.path();
  const std::string stats = shared.cluster.directory() + "/stats";
  Subject subject(mode == Mode::kNative ? nullptr : &shared.cluster, mode,
                  {std::string(SSI_GUEST_DIR) + "/fast_path_calls", seconds},
                  in_it, {"--stats", stats});
  CHECK(Describe(subject.End(250s)) == "exit 0");
  CHECK(subject.err() == "");
  CHECK_THAT(subject.out(), Catch::EndsWith("PASS\n"));
  CHECK((mode != Mode::kHopping || subject.hops() >= 2));
  CHECK((mode != Mode::kAway ||
         CallsOf(StatsOfJob(stats), "shared file", "mkdir") > 0));
}

TEST_CASE("a program notices nothing of the fast path", "[sample]") {
  const ClusterWithDirectory shared;
  CheckCalls(shared, Mode::kNative, "0");
  CheckCalls(shared, Mode::kAway, "0");
  CheckCalls(shared, Mode::kHopping, "2");
}
TEST_CASE("a program notices nothing of the fast path, for a minute") {
  const ClusterWithDirectory shared;
  CheckCalls(shared, Mode::kAway, "30");
  CheckCalls(shared, Mode::kHopping, "30");
}

// A program in Perl on n2, in the directory. `step` lets the test act in
// between.
class Script {
 public:
  Script(const ClusterWithDirectory& shared, std::vector<std::string> options,
         const std::string& text)
      : shared_(shared), directory_(shared.directory.path()) {
    options.insert(options.end(),
                   {"--on", "n2", "--stats", own_.path() + "/s"});
    Spawn spawn;
    spawn.directory = directory_;
    spawn.out = own_.path() + "/out";
    spawn.err = own_.path() + "/err";
    job_.emplace(shared.cluster, options,
                 std::vector<std::string>{"perl", "-e", R"(
sub warm { for (1 .. 200) { open(my $f, '>', 'warm') or die; stat 'warm'; } }
sub step { mkdir "at-$_[0]"; 1 until -e "go-$_[0]"; })" + text},
                 spawn);
  }
  [[nodiscard]] Job& job() { return *job_; }
  // The body in which it waits there.
  pid_t Await(const std::string& step) const {
    REQUIRE(Eventually(
        [&] { return std::filesystem::exists(directory_ + "/at-" + step); },
        60s));
    REQUIRE(shared_.cluster.WaitForBodies("n2", 1));
    return shared_.cluster.Bodies("n2")[0];
  }
  void Go(const std::string& step) const {
    std::ofstream(directory_ + "/go-" + step) << "\n";
  }
  std::string End() {
    CHECK(Describe(job_->front().Wait(60s)) == "exit 0");
    CHECK(ReadAllOf(own_.path() + "/err") == "");
    return ReadAllOf(own_.path() + "/out");
  }
  [[nodiscard]] wire::ProcessStats Stats() const {
    return StatsOf(own_.path() + "/s");
  }

 private:
  const ClusterWithDirectory& shared_;
  std::string directory_;
  TemporaryDirectory own_;
  std::optional<Job> job_;
};

// Each call that is notified is one time that the kernel has put it to sleep.
std::uint64_t SleepsOf(pid_t body) {
  const std::string status =
      ReadAllOf("/proc/" + std::to_string(body) + "/status");
  const std::string name = "\nvoluntary_ctxt_switches:";
  REQUIRE(status.contains(name));
  return std::stoull(status.substr(status.find(name) + name.size()));
}

std::uint64_t SleepsFor(const ClusterWithDirectory& shared,
                        std::vector<std::string> options,
                        const std::string& text) {
  Script script(shared, std::move(options),
                text +
                    "; mkdir 'at-end'; select undef, undef, undef, 0.05 "
                    "until -e 'go-end'");
  const std::uint64_t sleeps = SleepsOf(script.Await("end"));
  script.Go("end");
  script.End();
  std::filesystem::remove(shared.directory.path() + "/at-end");
  std::filesystem::remove(shared.directory.path() + "/go-end");
  return sleeps;
}

TEST_CASE("fast path calls do not stop the program", "[sample]") {
  const ClusterWithDirectory shared;
  const std::string calls = R"(
warm; open(my $f, '>', 'file') or die;
for (1 .. 3000) {
  syswrite($f, 'x') or die; -s 'file' == $_ or die; open(my $none, '<', 'none') and die;
  symlink 'file', 'old' or die; rename 'old', 'new' or die; unlink 'new' or die;
})";
  CHECK(SleepsFor(shared, {}, calls) < 3000);
  CHECK(SleepsFor(shared, {"--no-in-place"}, calls) > 15'000);
}

TEST_CASE("identity calls are answered on the fast path", "[sample]") {
  const ClusterWithDirectory shared;
  const std::string calls = "use POSIX; POSIX::geteuid() for 1 .. 20000";
  CHECK(SleepsFor(shared, {}, calls) < 3000);
}

TEST_CASE("small writes to a file of home do not stop the program",
          "[sample]") {
  const ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  CHECK(SleepsFor(home, {}, R"(
open(my $one, '>', 'one'); open(my $two, '>>', 'two');
for (1 .. 50000) { syswrite($_ % 7 ? $one : $two, "$_\n") or die; })") < 5000);
  std::array<std::string, 2> want;
  for (int i = 1; i <= 50'000; ++i) {
    want.at(i % 7 == 0 ? 1 : 0) += std::to_string(i) + "\n";
  }
  CHECK((ReadAllOf(home.directory.path() + "/one") == want[0]));
  CHECK((ReadAllOf(home.directory.path() + "/two") == want[1]));
}

TEST_CASE("buffered writes reach home while the program makes no calls",
          "[sample]") {
  const ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  Script script(home, {}, R"(
open(my $out, '>', 'out'); syswrite($out, 'x') for 1 .. 5000; 1 while 1)");
  const std::string out = home.directory.path() + "/out";
  CHECK(Eventually([&] { return ReadAllOf(out).size() == 5000; }, 30s));
  ::kill(script.job().CommandPid(), SIGKILL);
  CHECK(Describe(script.job().front().Wait(30s)) != "exit 0");
}

// Its last line is in the other node's memory when it dies there.
TEST_CASE("buffered writes reach home when the program is killed", "[sample]") {
  const ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  Script script(home, {}, R"(
open(my $out, '>', 'out'); syswrite($out, 'x') for 1 .. 5000;
unpack('p', pack('Q', 1)))");
  CHECK(Describe(script.job().front().Wait(30s)) != "exit 0");
  CHECK(ReadAllOf(home.directory.path() + "/out").size() == 5000);
}

TEST_CASE("a deferred open is reported to home if the file stays open",
          "[sample]") {
  const ClusterWithDirectory shared;
  std::ofstream(shared.directory.path() + "/kept").close();
  Script script(shared, {"--dfsa-static", shared.directory.path()},
                "my $f; open($f, '<', 'kept') or die for 1 .. 200; step 1");
  script.Await("1");
  const std::string link =
      "/proc/" + std::to_string(script.job().CommandPid()) + "/fd/3";
  CHECK(Eventually(
      [&] {
        std::error_code none;
        return std::filesystem::read_symlink(link, none).filename() == "kept";
      },
      30s));
  script.Go("1");
  script.End();
  CHECK(CallsOf(script.Stats(), "shared file", "openat") > 100);
}

// Each time a new one, which the test takes away as soon as it is open.
TEST_CASE("a file that others remove as soon as it is open is not lost",
          "[sample]") {
  const ClusterWithDirectory shared;
  const std::string directory = shared.directory.path() + "/";
  constexpr int kTimes = 20;
  for (int i = 0; i < kTimes; ++i) {
    std::ofstream(directory + std::to_string(i)) << "first " << i;
  }
  Script script(shared, {}, R"(
for my $i (0 .. 19) {
  warm; open(my $in, '<', $i) or die; sysread($in, $_, 6); step $i;
  flock($in, 1) or die "$i: $!"; sysread($in, $_, 9); print "$_ ";
})");
  std::string want;
  for (int i = 0; i < kTimes; ++i) {
    const std::string name = std::to_string(i);
    const auto end = std::chrono::steady_clock::now() + 60s;
    while (!std::filesystem::exists(directory + "at-" + name)) {
      REQUIRE(std::chrono::steady_clock::now() < end);
      std::this_thread::yield();
    }
    if (i % 4 == 0) {
      std::filesystem::rename(directory + name, directory + "new");
    } else {
      std::filesystem::remove(directory + name);
    }
    script.Go(name);
    want += name + " ";
  }
  CHECK(script.End() == want);
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    CHECK(!entry.path().filename().native().starts_with(".ssi"));
  }
}

TEST_CASE("a program is stopped and migrated with files just opened",
          "[sample]") {
  const ClusterWithDirectory shared;
  Script script(shared, {"--dfsa-static", shared.directory.path()}, R"(
warm; mkdir 'at-1'; my $f;
until (-e 'go-1') { open(my $next, '<', 'warm') or die; $f = $next; }
print 'good')");
  script.Await("1");
  const pid_t pid = script.job().CommandPid();
  for (const char* node : {"n3", "n1"}) {
    REQUIRE(::kill(pid, SIGSTOP) == 0);
    REQUIRE(::kill(pid, SIGCONT) == 0);
    CHECK(Eventually([&] { return script.job().MoveTo(node); }, 30s));
  }
  script.Go("1");
  CHECK(script.End() == "good");
}

TEST_CASE("on NFS only static directories get remote path lookup", "[sample]") {
  const Environment here("SSI_PROBE", "-coherence");
  const Environment there("SSI_LOCAL_PROBE", "-coherence");
  const ClusterWithDirectory shared;
  std::ofstream(shared.directory.path() + "/file") << "text";
  const std::string calls = R"(
for (1 .. 500) { open(my $f, '<', 'file') or die;
  <$f> eq 'text' or die; -e 'file' or die; }
for (1 .. 100) { mkdir 'new' or die; rmdir 'new' or die; })";
  Script plain(shared, {}, calls);
  plain.End();
  CHECK(CallsOf(plain.Stats(), "home", "openat") >= 500);
  CHECK(CallsOf(plain.Stats(), "shared file", "newfstatat") == 0);
  Script named(shared, {"--dfsa-static", shared.directory.path()}, calls);
  named.End();
  CHECK(CallsOf(named.Stats(), "shared file", "openat") > 400);
  CHECK(CallsOf(named.Stats(), "home", "mkdir") == 100);
  CHECK(CallsOf(named.Stats(), "home", "rmdir") == 100);
}

// The sandbox has no uid for that user.
TEST_CASE("the owner of another user's file is remembered until it changes",
          "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("only root can give a file away");
  }
  const ClusterWithDirectory shared;
  const std::string file = shared.directory.path() + "/file";
  std::ofstream(file) << "text";
  REQUIRE(::chown(file.c_str(), 1234, 5678) == 0);
  Script script(shared, {}, R"(
warm; sub owner { join ':', (stat 'file')[4, 5] }
owner eq '1234:5678' or die while time < (stat 'file')[10] + 3;
step 1; owner eq '1234:5678' or die for 1 .. 20000; step 2; print owner)");
  const pid_t body = script.Await("1");
  const std::uint64_t before = SleepsOf(body);
  script.Go("1");
  script.Await("2");
  CHECK(SleepsOf(body) - before < 2000);
  REQUIRE(::chown(file.c_str(), 4321, 8765) == 0);
  script.Go("2");
  CHECK(script.End() == "4321:8765");
}

TEST_CASE("the fast path gives a guest access to shared directories only",
          "[sample]") {
  const ClusterWithDirectory shared;
  const NodeWitness node(shared.cluster, "n2");
  const std::string before = node.Files();
  auto run =
      shared.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on", "n2",
                           std::string(SSI_GUEST_DIR) + "/hostile_fast_path",
                           "/tmp/ssi-mark-of-n2"});
  run.directory = shared.directory.path();
  const auto result = RunToEnd(run);
  CHECK_THAT(result.err, !Catch::Contains("FAIL"));
  CHECK(result.out == "PASS\n");
  CHECK(Describe(result.status) == "exit 0");
  CHECK(node.Files() == before);
}

}  // namespace
}  // namespace ssi::test
