// Tests files that are accessed on the remote node, and their consistency for
// other processes: files in a shared directory, and cached home files.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/memory/sharing.h"
#include "cluster/signals/subject.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

const std::string kSteps = std::string(SSI_GUEST_DIR) + "/file_steps";

struct Steps {
  StepLog log;
  int hops = 0;
};

Steps Make(const ClusterWithDirectory& shared, Mode mode, int seed, int count) {
  Spawn in_it;
  in_it.directory = shared.directory.path();
  std::vector<std::string> command = {kSteps, std::to_string(seed),
                                      std::to_string(count)};
  if (shared.mostly_reads) {
    command.insert(command.begin() + 1, "-r");
  }
  Subject subject(mode == Mode::kNative ? nullptr : &shared.cluster, mode,
                  command, in_it, shared.options);
  Steps steps;
  steps.log.status = Describe(subject.End(250s));
  steps.log.log = subject.out() + subject.err();
  steps.hops = subject.hops();
  INFO(subject.refused());
  CHECK(subject.refused().empty());
  return steps;
}

void CheckSteps(const ClusterWithDirectory& shared, Mode mode, int seed,
                int count) {
  INFO("seed " << seed << ", " << count << " steps, " << NameOfMode(mode));
  Steps native = Make(shared, Mode::kNative, seed, count);
  REQUIRE(native.log.status == "exit 0");
  Steps moved = Make(shared, mode, seed, count);
  CheckSameSteps(native.log, moved.log);
  CHECK((mode == Mode::kAway || moved.hops >= 2));
}

TEST_CASE("random steps on shared files", "[sample]") {
  ClusterWithDirectory shared;
  CheckSteps(shared, Mode::kAway, 1, 1000);
  CheckSteps(shared, Mode::kHopping, 2, 3000);
}
TEST_CASE("random steps on shared files, 50000 of them") {
  ClusterWithDirectory shared;
  for (int seed = 10; seed < 20; ++seed) {
    CheckSteps(shared, Mode::kAway, seed, 5000);
    CheckSteps(shared, Mode::kHopping, seed, 5000);
  }
}

TEST_CASE("random steps on files of home", "[sample]") {
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  CheckSteps(home, Mode::kAway, 3, 1000);
  CheckSteps(home, Mode::kHopping, 4, 1000);
  home.mostly_reads = true;
  CheckSteps(home, Mode::kAway, 5, 1000);
  CheckSteps(home, Mode::kHopping, 6, 1000);
}
TEST_CASE("random steps on files of home, 50000 of them") {
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  for (int seed = 30; seed < 40; ++seed) {
    home.mostly_reads = seed % 2 == 0;
    CheckSteps(home, Mode::kAway, seed, 5000);
    CheckSteps(home, Mode::kHopping, seed, 5000);
  }
}

TEST_CASE("random steps on files with each mechanism off", "[sample]") {
  for (const auto by :
       {ClusterWithDirectory::By::kAll, ClusterWithDirectory::By::kHome}) {
    ClusterWithDirectory shared(by);
    int seed = 40;
    for (const char* off :
         {"--no-in-place", "--no-readahead", "--no-writebehind"}) {
      INFO(off);
      shared.options = {off};
      CheckSteps(shared, Mode::kAway, ++seed, 500);
    }
  }
}

TEST_CASE("a program keeps using a file that it opened remotely", "[sample]") {
  ClusterWithDirectory shared;
  const std::string directory = shared.directory.path();
  const std::string text(1'300'000, 'x');
  std::ofstream(directory + "/in") << text;
  // It would be done in the moment that it is at home.
  constexpr const char* kCopy = R"(
    open IN, '<', 'in'; open OUT, '>', 'out';
    syswrite OUT, $_ while sysread IN, $_, 64;
    close(open(my $done, '>', 'done'));
    select undef, undef, undef, 0.05 until -e 'go')";
  Spawn spawn;
  spawn.directory = directory;
  Job job(shared.cluster,
          {"--on", "n2", "--no-in-place", "--stats", directory + "/stats"},
          {"perl", "-e", kCopy}, spawn);
  const std::string pid = std::to_string(job.CommandPid());
  REQUIRE(Eventually(
      [&] {
        return std::filesystem::exists(directory + "/done") &&
               shared.cluster.Ssictl({"where", pid}).out == "n2\n";
      },
      60s));
  std::ofstream(directory + "/go") << "\n";
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(directory + "/out") == text);
  // It came home once for that, and most of 40,000 calls were not notified.
  const auto process = StatsOf(directory + "/stats");
  CHECK(process.hops_size() == 3);
  REQUIRE(process.came_home_size() == 1);
  CHECK(process.came_home(0).count() == 1);
  const std::uint64_t notified = CallsOf(process, "shared file");
  CHECK(notified > 1000);
  CHECK(notified < 20'000);
}

TEST_CASE("shared paths are resolved on the remote node", "[sample]") {
  ClusterWithDirectory shared;
  const std::string directory = shared.directory.path();
  std::filesystem::create_directory(directory + "/in");
  for (int i = 0; i < 200; ++i) {
    std::ofstream(directory + "/in/" + std::to_string(i)) << i;
  }
  auto make = [&directory](std::vector<std::string> command) {
    Spawn spawn;
    spawn.command = std::move(command);
    spawn.directory = directory;
    return Describe(RunToEnd(spawn).status);
  };
  REQUIRE(make({"tar", "cf", "tar", "in"}) == "exit 0");
  auto unpack = [&](const std::string& to, const std::string& option) {
    std::filesystem::create_directory(directory + "/" + to);
    auto run = shared.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun",
                                    "--on", "n2", "--stats", "stats", option,
                                    "tar", "xf", "tar", "-C", to});
    run.directory = directory;
    const auto result = RunToEnd(run);
    CHECK(result.err == "");
    CHECK(Describe(result.status) == "exit 0");
    CHECK(make({"diff", "-r", "in", to + "/in"}) == "exit 0");
    return StatsOf(directory + "/stats");
  };
  const auto there = unpack("there", "--no-readahead");
  CHECK(CallsOf(there, "home", "utimensat") < 20);
  CHECK(CallsOf(there, "shared file", "utimensat") > 180);
  CHECK(CallsOf(unpack("home", "--no-dfsa"), "home", "utimensat") >= 200);
}

// Runs alone: an fd that another test has queued in a socket could be this
// file, which would then stay at home.
TEST_CASE("an unchanged home file is read on the remote node",
          "[.][sample-alone]") {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  const std::string directory = home.directory.path();
  std::string text;
  for (int i = 0; text.size() < 1'300'000; ++i) {
    text += std::to_string(i) + "\n";
  }
  std::ofstream(directory + "/in") << text;
  const std::string ssirun =
      std::string(SSI_BIN_DIR) + "/ssirun --on n2 --stats ";
  // dash and timeout have the file open for the command, and dash goes on where
  // that has stopped.
  auto run = home.cluster.Ours(
      {"dash", "-c",
       "{ timeout 60 " + ssirun +
           "one dd bs=50 count=10000 status=none >out; cat >rest; "
           "} <in; " +
           ssirun +
           "other --no-readahead dd bs=50 count=1000 "
           "status=none <in >out-2"});
  run.directory = directory;
  const auto result = RunToEnd(run);
  INFO(result.err);
  CHECK(Describe(result.status) == "exit 0");
  CHECK(ReadAllOf(directory + "/out") + ReadAllOf(directory + "/rest") == text);
  CHECK(ReadAllOf(directory + "/out").size() == 500'000);
  // It was open when the program came, so that nobody saw the reads.
  CHECK(CallsOf(StatsOf(directory + "/one"), "home", "read") < 100);
  CHECK(CallsOf(StatsOf(directory + "/other"), "home", "read") >= 1000);
}

TEST_CASE("a program that watches a shared directory modifies it at home",
          "[sample]") {
  ClusterWithDirectory shared;
  auto run = shared.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on",
                                  "n2", "--stats", "stats", "perl", "-e", R"(
mkdir "there-$_" for 1 .. 1000;
my $folder = '.';
syscall(254, syscall(253), $folder, 0x100) > 0 or die;  # inotify, IN_CREATE
mkdir "home-$_" for 1 .. 2000)"});
  run.directory = shared.directory.path();
  CHECK(RunToEnd(run).err == "");
  const auto process = StatsOf(run.directory + "/stats");
  CHECK(CallsOf(process, "shared file", "mkdir") > 0);
  CHECK(CallsOf(process, "home", "mkdir") >= 2000);
}

// By a copy that home makes, and by a name in /proc.
TEST_CASE("a shared file's offset is the same however it is queried",
          "[sample]") {
  ClusterWithDirectory shared;
  std::ofstream(shared.directory.path() + "/in") << std::string(100, 'x');
  auto run = shared.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on",
                                  "n2", "--stats", "stats", "perl", "-e", R"(
open(my $in, '<', 'in') or die;
sysread($in, $_, 10);
chdir '/proc/self/fdinfo';
my ($name, $how) = ('' . fileno($in), pack('QQQ', 0, 0, 0));
open(my $info, '<&=', syscall(437, -100, $name, $how, 24)) or die;  # openat2
print scalar <$info>;
sysread($in, $_, 5);
my $copy = syscall(438, syscall(434, $$ + 0, 0), fileno($in), 0);  # pidfd_getfd
sysread($in, $_, 1);
print syscall(8, $copy, 0, 1);  # lseek
)"});
  run.directory = shared.directory.path();
  const auto result = RunToEnd(run);
  CHECK(result.err == "");
  CHECK(result.out == "pos:\t10\n16");
  CHECK(CallsOf(StatsOf(run.directory + "/stats"), "shared file", "read") >= 2);
}

TEST_CASE("a file that a program is sending to itself keeps one position",
          "[sample]") {
  const ClusterWithDirectory shared;
  Spawn spawn;
  spawn.directory = shared.directory.path();
  spawn.out = spawn.directory + "/out";
  std::ofstream(spawn.directory + "/in") << std::string(100, 'x');
  Job job(shared.cluster, {}, {"python3", "-c", R"(
import os, socket, time
file = os.open('in', os.O_RDONLY)
one, other = socket.socketpair()
socket.send_fds(one, [b'x'], [file])
os.mkdir('ready')
while not os.path.exists('go'): time.sleep(0.02)
os.read(socket.recv_fds(other, 1, 1)[1][0], 50)
print(os.lseek(file, 0, os.SEEK_CUR)))"},
          spawn);
  REQUIRE(Eventually(
      [&] { return std::filesystem::exists(spawn.directory + "/ready"); },
      60s));
  REQUIRE((job.CommandPid() > 0 && job.MoveTo("n2")));
  std::ofstream(spawn.directory + "/go") << "\n";
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) == "50\n");
}

// The first one is home's after a fork, the second one is read on n2.
TEST_CASE("a program reads what it has just written, by another descriptor",
          "[sample]") {
  ClusterWithDirectory shared;
  auto run = shared.cluster.Ours(
      {std::string(SSI_BIN_DIR) + "/ssirun", "--on", "n2", "perl", "-e", R"(
open(my $out, '>', 'file') or die;
if (!fork) { exit; }
wait;
open(my $in, '<', 'file') or die;
for my $i (1 .. 2000) {
  my $text = sprintf('%08d', $i);
  syswrite($out, $text) == 8 or die;
  my $found = '';
  sysread($in, $found, 8) == 8 && $found eq $text or die "not $text: $found";
}
print 'good';
)"});
  run.directory = shared.directory.path();
  const auto result = RunToEnd(run);
  CHECK(result.err == "");
  CHECK(result.out == "good");
}

TEST_CASE("write-behind does not block, and lost writes are reported",
          "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("only root can mount a small disk");
  }
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  const std::string directory = home.directory.path();
  REQUIRE(::mkdir((directory + "/disk").c_str(), 0700) == 0);
  REQUIRE(::mkfifo((directory + "/go-on").c_str(), 0600) == 0);
  REQUIRE(::mount("none", (directory + "/disk").c_str(), "tmpfs", 0,
                  "size=300m") == 0);
  const int go_on = ::open((directory + "/go-on").c_str(), O_RDWR | O_CLOEXEC);
  auto run =
      home.cluster.Ours({std::string(SSI_BIN_DIR) + "/ssirun", "--on", "n2",
                         "--stats", directory + "/stats", "perl", "-e", R"(
use IO::Handle;
$| = 1;
my $bytes = 'x' x 8192;
open(my $f, '>', 'disk/file') or die;
for (1 .. 1000) { syswrite($f, $bytes) == 8192 or die; }
print "written\n";
<STDIN>;
print "goes on: ", syswrite($f, $bytes), "\n";
print "sync: ", $f->sync ? 'good' : $!, "\n";
print "again: ", syswrite($f, $bytes) // $!, "\n";
print "close: ", close($f) ? 'good' : $!, "\n";
)"});
  run.directory = directory;
  run.in = directory + "/go-on";
  run.out = directory + "/out";
  run.err = directory + "/err";
  Child program(run);
  CHECK(Eventually([&run] { return ReadAllOf(run.out) == "written\n"; }, 20s));
  const int rest = ::open((directory + "/disk/rest").c_str(),
                          O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  for (off_t size = 1 << 28, at = 0; size >= 4096; size /= 2) {
    at += ::posix_fallocate(rest, at, size) == 0 ? size : 0;
  }
  CHECK(::write(go_on, "\n", 1) == 1);
  CHECK(Describe(program.Wait(20s)) == "exit 0");
  CHECK(ReadAllOf(run.out) ==
        "written\ngoes on: 8192\nsync: No space left on device\n"
        "again: No space left on device\nclose: good\n");
  CHECK_THAT(ReadAllOf(run.err),
             Catch::Contains("/disk/file is lost: No space left"));
  ::close(rest);
  ::close(go_on);
  CHECK(::umount((directory + "/disk").c_str()) == 0);
  // Most of them did not wait.
  const auto process = StatsOf(directory + "/stats");
  std::uint64_t answered = 0;
  for (const auto& call : process.calls()) {
    answered += call.name() == "write" ? call.answered_there() : 0;
  }
  CHECK(answered > 900);
}

// ---- several processes ------------------------------------------------------

// Makes the steps of three processes in one directory: two of one job, which
// are on n2 and n3 where there is a cluster, and one that knows nothing of
// that. What they said, and the files.
std::string MakeTogether(const ClusterWithDirectory& shared, bool away,
                         int seed, int count) {
  const std::string directory =
      shared.directory.path() + (away ? "/away" : "/native");
  REQUIRE(::mkdir(directory.c_str(), 0700) == 0);
  std::vector<int> held;
  for (const char* turn : {"/turn-0", "/turn-1", "/turn-2"}) {
    REQUIRE(::mkfifo((directory + turn).c_str(), 0600) == 0);
    held.push_back(::open((directory + turn).c_str(), O_RDWR | O_CLOEXEC));
  }
  const std::string steps = kSteps + (shared.mostly_reads ? " -r " : " ") +
                            std::to_string(seed) + " " + std::to_string(count);
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  const auto on = [&](const char* node) {
    return away ? ssirun + " --on " + node + " " : std::string();
  };
  const std::string job = on("n2") + steps + " 0 3 >out-0 & " + on("n3") +
                          steps + " 1 3 >out-1 & wait";
  Spawn spawn = shared.cluster.Ours({"sh", "-c", job});
  if (away) {
    spawn.command.insert(spawn.command.begin(), ssirun);
  }
  spawn.directory = directory;
  Child two(spawn);
  Spawn other;
  other.command = {"sh", "-c", steps + " 2 3 >out-2"};
  other.directory = directory;
  // Seen from outside the runtime, before the last one lets them end.
  const bool there = !away || (shared.cluster.WaitForBodies("n2", 1, 20s) &&
                               shared.cluster.WaitForBodies("n3", 1, 20s));
  CHECK(there);
  Child third(other);
  CHECK(Describe(third.Wait(200s)) == "exit 0");
  CHECK(Describe(two.Wait(20s)) == "exit 0");
  std::string all;
  for (const char* name :
       {"out-0", "out-1", "out-2", "data-0", "data-1", "data-2", "data-3"}) {
    all += std::string(name) + "\n" + ReadAllOf(directory + "/" + name) + "\n";
  }
  for (int fd : held) {
    ::close(fd);
  }
  std::filesystem::remove_all(directory);
  return all;
}

void CheckTogether(const ClusterWithDirectory& shared, int seed, int count) {
  INFO("seed " << seed << ", " << count << " steps of three processes");
  const std::string native = MakeTogether(shared, false, seed, count);
  CheckSameSteps({"", native}, {"", MakeTogether(shared, true, seed, count)});
}

TEST_CASE("two nodes and an outsider use the same files", "[sample]") {
  ClusterWithDirectory shared;
  CheckTogether(shared, 1, 1000);
}
TEST_CASE("two nodes and an outsider use the same files of home", "[sample]") {
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  CheckTogether(home, 2, 1000);
  home.mostly_reads = true;
  CheckTogether(home, 3, 1000);
}
TEST_CASE("two nodes and an outsider use the same files of home, 100000 steps",
          "[.][alone]") {
  ClusterWithDirectory home(ClusterWithDirectory::By::kHome);
  for (int seed = 30; seed < 40; ++seed) {
    home.mostly_reads = seed % 2 == 0;
    CheckTogether(home, seed, 10'000);
  }
}
TEST_CASE("two nodes and an outsider use the same files, 100000 steps",
          "[.][alone]") {
  ClusterWithDirectory shared;
  for (int seed = 10; seed < 20; ++seed) {
    CheckTogether(shared, seed, 10'000);
  }
}

TEST_CASE("a process returns during sendfile from a shared file", "[sample]") {
  const ClusterWithDirectory shared;
  Spawn spawn;
  spawn.directory = shared.directory.path();
  std::ofstream(spawn.directory + "/in") << std::string(1 << 20, 'a');
  Job job(shared.cluster, {}, {"python3", "-c", R"(
import os
source, target = os.open('in', os.O_RDONLY), os.memfd_create('out')
while not os.path.exists('end'):
    sent = os.sendfile(target, source, None, 1 << 20)
    assert os.lseek(source, -sent, os.SEEK_CUR) == 0
    os.lseek(target, 0, os.SEEK_SET)
    if not os.path.exists('copied'): os.mkdir('copied'))"},
          spawn);
  REQUIRE(job.CommandPid() > 0);
  const std::string copied = spawn.directory + "/copied";
  for (int hop = 0; hop < 30; ++hop) {
    std::filesystem::remove(copied);
    REQUIRE(Eventually([&] { return std::filesystem::exists(copied); }, 20s));
    const bool moved = job.MoveTo(hop % 2 == 0 ? "n2" : "n1");
    INFO(job.last_refusal());
    REQUIRE(moved);
  }
  std::ofstream(spawn.directory + "/end").close();
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
}

TEST_CASE("a flag in shared memory does not overtake a recall", "[sample]") {
  const ClusterWithDirectory shared;
  const std::string data = shared.cluster.directory() + "/data";
  const std::string flag = shared.directory.path() + "/flag";
  std::ofstream(data) << 'a';
  std::ofstream(flag) << '0';
  Subject subject(&shared.cluster, Mode::kAway,
                  {"python3", "-c", R"(
import mmap, os, sys
flag = mmap.mmap(os.open(sys.argv[1], os.O_RDWR), 1)
os.closerange(3, 10)
print('flag', flush=True)
while flag[0] == ord('0'): pass
data = mmap.mmap(os.open(sys.argv[2], os.O_RDONLY), 1, prot=mmap.PROT_READ)
print(chr(data[0]), flush=True)
while flag[0] == ord('1'): pass
print(chr(data[0])))",
                   flag, data});
  const auto is_direct = [&] {
    return GuestsWithPagesOf(shared.cluster, "n2", flag) == 1;
  };
  REQUIRE(subject.Await("flag"));
  CHECK(Eventually(is_direct, 20s));
  std::fstream(flag) << '1';
  REQUIRE(subject.Await("a"));
  CHECK(shared.cluster.SeenComputing("n2"));
  CHECK(!is_direct());
  std::fstream(data) << 'b';
  std::fstream(flag) << '2';
  CHECK(Describe(subject.End(20s)) == "exit 0");
  CHECK(subject.out() == "flag\na\nb\n");
}

}  // namespace
}  // namespace ssi::test
