// A node's copies of mapped files are never seen out of date, and do not
// outlive their use.

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// By a descriptor, as /proc shows it.
bool AnyHoldsDeletedFile(pid_t root, const std::string& directory) {
  for (const pid_t pid : DescendantsOf(root)) {
    std::error_code gone;
    for (const auto& fd : std::filesystem::directory_iterator(
             "/proc/" + std::to_string(pid) + "/fd", gone)) {
      const std::string path = std::filesystem::read_symlink(fd, gone);
      if (path.starts_with(directory) && path.ends_with(" (deleted)")) {
        return true;
      }
    }
  }
  return false;
}

void CheckChanges(const Cluster& cluster, const std::string& size) {
  for (const char* type : {"shared", "private"}) {
    for (const char* how : {"pwrite", "store", "held", "deleted"}) {
      CAPTURE(type, size, how);
      StagedRun run(cluster, {GuestPath("mapped_changes"), type, size, how});
      run.MoveTo("n2");
      run.Release("ready");
      run.AwaitOnN2("away");
      run.Release("away");
      run.AwaitOnN2("done");  // a recalled process goes back
      run.CheckEnd();
      REQUIRE(cluster.WaitForBodies("n2", 0));
    }
  }
}

TEST_CASE("a mapping shows what others write to its file", "[sample]") {
  const Cluster cluster;
  CheckChanges(cluster, "4096");
  CheckChanges(cluster, "2097152");
}

TEST_CASE("a mapping shows what others write, without a file server",
          "[sample]") {
  const Environment probe("SSI_LOCAL_PROBE", "-file_server");
  CheckChanges(Cluster(), "2097152");
}

TEST_CASE("a private mapping that is too large to be checked stays at home",
          "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, {GuestPath("mapped_changes"), "private", "8388608",
                          GENERATE("held", "deleted")});
  const Output moved =
      cluster.Ssictl({"migrate", std::to_string(run.pid()), "n2"});
  CHECK(Describe(moved.status) == "exit 1");
  CHECK_THAT(moved.err, Catch::Contains("private mapping of " +
                                        run.directory() + "/data"));
  run.Release("ready");
  run.Release("away");
  run.CheckEnd();
}

TEST_CASE("a file that is unmapped and removed is closed at home", "[sample]") {
  const Cluster cluster;
  StagedRun run(cluster, Python(R"(
import mmap
stage("ready")
for size, then in (4096, "away"), (2 << 20, "done"):
    with open("part", "wb") as f: f.truncate(size)
    with open("part", "rb") as f, mmap.mmap(f.fileno(), 0, access=mmap.ACCESS_COPY) as m: print(m[0])
    os.remove("part")
    stage(then))"));
  run.MoveTo("n2");
  run.Release("ready");
  run.AwaitOnN2("away");
  auto is_closed = [&run] {
    return !AnyHoldsDeletedFile(run.pid(), run.directory());
  };
  CHECK(is_closed());
  run.Release("away");
  run.AwaitOnN2("done");
  CHECK(Eventually(is_closed, 30s));  // the large one was cached, too
  run.CheckEnd();
}

TEST_CASE("a file is truncated below the private pages of its mapping",
          "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import mmap
with open("data", "wb") as f: f.write(b"x" * 16384)
with open("data", "rb") as f: m = mmap.mmap(f.fileno(), 0, access=mmap.ACCESS_COPY)
stage("ready")
m[0] = m[12288] = 1
os.truncate("data", 4096); os.truncate("data", 16384)
print(m[0], m[1], m[8192], m[12288])
stage("done"))"))
      .FinishOnN2();
}

TEST_CASE("a mapping of a removed name shows own writes through another link",
          "[sample]") {
  const Environment delay("SSI_DELAY", "3000");
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import mmap
with open("data", "wb") as f: f.write(b"x" * 4096)
with open("data", "rb") as f: m = mmap.mmap(f.fileno(), 0, access=mmap.ACCESS_COPY)
os.link("data", "other"); os.remove("data")
fd = os.open("other", os.O_WRONLY)
stage("ready")
for beyond in range(4096, 4196): os.pwrite(fd, b"y", beyond)
os.pwrite(fd, b"z", 0)
print(m[0])
stage("done"))"))
      .FinishOnN2();
}

TEST_CASE("a large file is mapped after mlockall with MCL_FUTURE", "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import ctypes, mmap
libc = ctypes.CDLL(None)
with open("data", "wb") as f: f.write(b"x" * (1 << 20))
fd = os.open("data", os.O_RDONLY)
stage("ready")
assert libc.mlockall(2) == 0
print(mmap.mmap(fd, 0, access=mmap.ACCESS_READ)[-1])
stage("done"))"))
      .FinishOnN2();
}

// Before Linux 5.19 a signal ends the wait for a seccomp notification's answer.
TEST_CASE("a signal during the mmap of a file in a shared directory",
          "[sample]") {
  const Environment probe("SSI_PROBE", "-gate_patience,rhel9");
  const Environment latency("SSI_DELAY", "10000");
  const TemporaryDirectory shared;
  const std::string file = shared.path() + "/data";
  std::ofstream(file) << "contents";
  const Cluster cluster(2, {"--shared", shared.path()});
  StagedRun(cluster, Python(R"(
import ctypes, mmap, signal
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
signal.signal(signal.SIGALRM, lambda *_: None)
stage("ready")
fd = os.open(sys.argv[1], os.O_RDONLY)
for delay in range(1, 40, 3):
    os.pread(fd, 1, 0)
    signal.setitimer(signal.ITIMER_REAL, delay / 1000)
    at = libc.mmap(None, 8, mmap.PROT_READ, mmap.MAP_PRIVATE, fd, None)
    assert ctypes.string_at(at, 8) == b"contents"
stage("done"))",
                            file))
      .StayOnN2();
}

TEST_CASE("a job ends though home runs out of descriptors", "[sample]") {
  const Cluster cluster;
  const TemporaryDirectory directory;
  // Each shell holds its place until all have started.
  constexpr const char* kScript = R"(
mkfifo gate; exec 3<>gate 4<gate
for i in {1..24}; do
  cp /bin/sh sh$i
  read -r < <("$0" --on n2 ./sh$i -c 'echo; read -r x; (: >ended-$0); :' $i <&4 3>&-)
done
echo started; until [ -e go ]; do sleep 0.02; done
exec 3>&-
for i in {1..24}; do until [ -e ended-$i ]; do sleep 0.02; done; done)";
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  Spawn spawn = cluster.Ours(
      {"prlimit", "--nofile=48", ssirun, "bash", "-c", kScript, ssirun});
  spawn.directory = directory.path();
  spawn.out = directory.path() + "/out";
  spawn.err = directory.path() + "/err";
  Child job(spawn);
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "started\n"; }, 90s));
  CHECK(!cluster.Bodies("n2").empty());
  CHECK_THAT(ReadAllOf(spawn.err),
             Catch::Contains("near its limit of 48 open files"));
  std::ofstream(directory.path() + "/go").close();
  CHECK(Describe(job.Wait(60s)) == "exit 0");
}

}  // namespace

}  // namespace ssi::test
