// /dev/null and its like, which each node has.
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/signals/subject.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Opened before it leaves, and there; and in a child.
TEST_CASE("devices like /dev/null are used on the remote node", "[sample]") {
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  constexpr const char* kUse = R"(
open(my $zero, '<', '/dev/zero') and open(my $random, '<', '/dev/urandom') and
  open(my $full, '>', '/dev/full') or die;
my $child = fork;
for (1 .. 1000) {
  sysread($zero, my $zeros, 8) == 8 and sysread($random, my $noise, 8) == 8 or die;
  $zeros eq "\0" x 8 and $noise ne $zeros or die;
  !syswrite($full, 'x') and $!{ENOSPC} and syswrite(STDOUT, 'x') == 1 or die;
}
open(STDOUT, '>>', 'out') and syswrite(STDOUT, 'written ');
exit($child && wait && $?))";
  auto run = home.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on",
                                "n2", "--stats", "stats", "perl", "-e", kUse});
  run.directory = home.directory.path();
  run.out = "/dev/null";
  run.err = run.directory + "/err";
  CHECK(Describe(Child(run).Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(run.err) == "");
  CHECK(ReadAllOf(run.directory + "/out") == "written written ");
  const auto stats = StatsOfJob(run.directory + "/stats", 2);
  for (const auto& process : stats.processes()) {
    CHECK(CallsOf(process, "shared file", "read") >= 2000);
    CHECK(CallsOf(process, "home", "read") < 200);
    CHECK(CallsOf(process, "home", "write") == 1);
  }
}

TEST_CASE("a child replaces a device fd in a shared fd table", "[sample]") {
  const ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  auto run = home.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on",
                                "n2", "--stats", "stats", "perl", "-e", R"(
open(my $file, '>', 'out') or die;
pipe(my $from, my $to);
if (syscall(56, 0x400 | 17, 0, 0, 0, 0) == 0) {  # clone(CLONE_FILES | SIGCHLD)
  sysread($from, $_, 10);
  syscall(33, fileno($file), $_ + 0);  # dup2
  syscall(60, 0);  # exit
}
open(my $null, '>', '/dev/null') or die;
syswrite($to, fileno($null));
wait;
syswrite($null, 'kept'))"});
  run.directory = home.directory.path();
  CHECK(RunToEnd(run).err == "");
  CHECK(ReadAllOf(run.directory + "/out") == "kept");
  const auto stats = StatsOfJob(run.directory + "/stats", 2);
  for (const auto& process : stats.processes()) {
    CHECK(CallsOf(process, "home") > 0);  // both were away
  }
}

TEST_CASE("no short read is lost after a pipe has replaced a device",
          "[sample]") {
  const ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  auto run = home.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on",
                                "n2", "--stats", "stats", "perl", "-e", R"(
pipe(my $from, my $to);
syswrite($to, 'kept') and close($to) or die;
syscall(33, fileno($from), 0);  # dup2
sysread(STDIN, $_, 100);
print)"});
  run.directory = home.directory.path();
  run.in = GENERATE("/dev/null", "/dev/zero");
  CHECK(RunToEnd(run).out == "kept");
  const auto stats = StatsOfJob(run.directory + "/stats", 1);
  CHECK(CallsOf(stats.processes(0), "home", "dup2") > 0);
}

// The kernel ends such a read at each stop, and only a signal may.
TEST_CASE("a long read of /dev/zero is not cut short by migration",
          "[sample]") {
  const ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  Spawn spawn;
  spawn.directory = home.directory.path();
  Subject subject(&home.cluster, Mode::kHopping, {"perl", "-e", R"(
open(my $zero, '<', '/dev/zero') or die;
sysread($zero, $_, 4e6) == 4e6 or die length until -e 'go')"},
                  spawn);
  CHECK(Eventually(
      [&] { return subject.hops() >= 8 || !subject.child().Runs(); }, 60s));
  std::ofstream(spawn.directory + "/go") << "\n";
  CHECK(Describe(subject.End()) == "exit 0");
  CHECK(subject.err() == "");
}

}  // namespace
}  // namespace ssi::test
