// The stressors of stress-ng, each of which verifies what it does with one
// family of calls, hopping.
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Their processes count in memory that they share, which cannot move. Nothing
// but stress-ng's sums needs that.
std::string WithoutSharing() {
  return std::string("LD_PRELOAD=") + SSI_GUEST_DIR + "/private_maps.so";
}

std::vector<std::string> Stress(const std::string& what,
                                const std::string& directory) {
  return {"stress-ng", "--verify", "--" + what,   "1",
          "--timeout", "1s",       "--temp-path", directory};
}

Spawn OutputTo(const std::string& directory, const std::string& what) {
  Spawn spawn;
  spawn.out = directory + "/" + what + ".out";
  spawn.err = directory + "/" + what + ".err";
  return spawn;
}

void CheckSuccess(Job& job, const Spawn& spawn) {
  std::string text = ReadAllOf(spawn.out) + ReadAllOf(spawn.err);
  INFO(text);
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  CHECK(text.find("fail") == std::string::npos);
  // A few refuse to do anything as root.
  CHECK((text.find("successful run completed") != std::string::npos ||
         text.find("must not run as root") != std::string::npos));
}

// Moves all its processes on every fifth of a second until it ends; how often
// one was seen elsewhere then.
int Hop(const Cluster& cluster, Job& job) {
  int seen = 0;
  pid_t first = job.CommandPid();
  for (int i = 0; job.front().Runs(); ++i) {
    const char* const nodes[] = {"n2", "n3", "n2", "n1"};
    std::string node = nodes[i % 4];
    auto processes = DescendantsOf(first);
    processes.push_back(first);
    for (pid_t pid : processes) {
      auto moved = cluster.Ssictl({"migrate", std::to_string(pid), node});
      seen += node != "n1" && Describe(moved.status) == "exit 0" &&
                      !cluster.Bodies(node).empty()
                  ? 1
                  : 0;
    }
    std::this_thread::sleep_for(200ms);
  }
  return seen;
}

void CheckHopping(const std::vector<std::string>& stressors) {
  SkipTestWithout("stress-ng");
  Cluster cluster(3);
  int seen = 0;  // each a few times, unless the machine is busy
  for (const auto& what : stressors) {
    INFO(what);
    auto command = Stress(what, cluster.directory());
    if (what == "forkheavy" || what == "resources") {
      command.insert(command.begin(), "SMALL_FILES=1");
    }
    command.insert(command.begin(), {"env", WithoutSharing()});
    Spawn spawn = OutputTo(cluster.directory(), what);
    Job job(cluster, {}, command, spawn);
    seen += Hop(cluster, job);
    CheckSuccess(job, spawn);
  }
  CHECK(seen >= static_cast<int>(stressors.size()));
}

TEST_CASE("stress-ng verifies computing") {
  CheckHopping({"cpu", "vm", "malloc", "memcpy", "matrix", "fp", "funccall",
                "qsort", "stream", "zlib"});
}
TEST_CASE("stress-ng verifies threads") {
  CheckHopping({"pthread", "futex", "mutex", "switch", "membarrier", "resched",
                "peterson"});
}
TEST_CASE("stress-ng verifies time") {
  CheckHopping({"clock", "nanosleep", "alarm", "hrtimers", "itimer", "timer",
                "timerfd", "utime"});
}
TEST_CASE("stress-ng verifies signals") {
  CheckHopping({"sigrt", "sigsuspend", "sigchld", "sigfd", "sigfpe", "sigio",
                "signal", "signest", "sigpending", "sigpipe", "sigq", "sigtrap",
                "kill", "bad-altstack"});
}
TEST_CASE("stress-ng verifies files") {
  CheckHopping({"access",      "chdir",  "chmod",      "chown",     "copy-file",
                "fallocate",   "fiemap", "file-ioctl", "filename",  "fstat",
                "inode-flags", "link",   "mknod",      "open",      "readahead",
                "rename",      "seek",   "symlink",    "sync-file", "touch",
                "xattr"});
}
TEST_CASE("stress-ng verifies directories") {
  CheckHopping({"dir", "dirdeep", "dirmany", "getdent"});
}
TEST_CASE("stress-ng verifies locks") {
  CheckHopping({"flock", "locka", "lockf", "lockofd", "lease"});
}
TEST_CASE("stress-ng verifies descriptors") {
  CheckHopping({"close", "dup", "epoll", "eventfd", "fcntl", "inotify",
                "dnotify", "poll", "pidfd", "handle"});
}
TEST_CASE("stress-ng verifies pipes") {
  CheckHopping({"fifo", "pipe", "ring-pipe", "sendfile", "splice", "tee",
                "vm-splice", "pty"});
}
TEST_CASE("stress-ng verifies sockets") {
  CheckHopping({"sock", "sockdiag", "sockfd", "sockpair", "udp", "netdev"});
}
TEST_CASE("stress-ng verifies messages") {
  CheckHopping({"mq", "msg", "sem", "sem-sysv", "key"});
}
TEST_CASE("stress-ng verifies memory") {
  CheckHopping({"brk", "madvise", "mincore", "mlock", "mmap", "mmapaddr",
                "mmapfixed", "mprotect", "mremap", "munmap", "pkey", "stack",
                "vm-addr"});
}
TEST_CASE("stress-ng verifies processes") {
  CheckHopping({"clone", "daemon", "exec", "fork", "forkheavy", "vfork",
                "spawn", "session", "zombie", "waitcpu", "mmapfork"});
}
TEST_CASE("stress-ng verifies process attributes") {
  CheckHopping({"cap", "env", "get", "ioprio", "kcmp", "nice", "personality",
                "prctl", "resources", "schedpolicy", "set", "sysinfo",
                "procfs"});
}

// With its own memory, which it shares with its workers.
TEST_CASE("stress-ng verifies its shared memory on any node") {
  SkipTestWithout("stress-ng");
  Cluster cluster(2);
  Spawn spawn = OutputTo(cluster.directory(), "cpu");
  Job job(cluster, {}, Stress("cpu", cluster.directory()), spawn);
  REQUIRE(job.CommandPid() > 0);
  int moves = 0;
  while (job.front().Runs()) {
    moves += job.MoveTo(moves % 2 == 0 ? "n2" : "n1") ? 1 : 0;
    std::this_thread::sleep_for(200ms);
  }
  CHECK(moves >= 2);
  CheckSuccess(job, spawn);
}

}  // namespace
}  // namespace ssi::test
