// Paths and descriptors in shared directories mean what they mean at home.

#include <sys/inotify.h>
#include <sys/mount.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

struct SharedDirectory {
  static std::string Make(const std::string& path) {
    std::filesystem::create_directory(path);
    return path;
  }
  Environment probe{"SSI_LOCAL_PROBE", "-gate_patience"};
  TemporaryDirectory parent;
  std::string path = Make(parent.path() + "/shared");
  Cluster cluster{2, {"--shared", path}};
};

// Draining the pipe raises SIGIO, which is pending when the splice returns.
TEST_CASE("a signal right after a splice does not lose the position",
          "[sample]") {
  const SharedDirectory shared;
  StagedRun(shared.cluster, Python(R"(
import fcntl, signal
to = os.open(sys.argv[1] + "/to", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
reader, writer = os.pipe()
signal.signal(signal.SIGIO, lambda *_: None)
fcntl.fcntl(writer, fcntl.F_SETOWN, os.getpid())
fcntl.fcntl(writer, fcntl.F_SETFL, os.O_ASYNC)
stage("ready")
for i in range(50):
    os.write(writer, bytes(4096)); os.splice(reader, to, 4096)
print(os.fstat(to).st_size)
stage("done"))",
                                   shared.path))
      .StayOnN2();
}

TEST_CASE("a process migrates again after a mapped file has lost its path",
          "[sample]") {
  const TemporaryDirectory shared;
  const Cluster cluster(3, {"--shared", shared.path()});
  StagedRun run(cluster, Python(R"(
import mmap
path = sys.argv[1] + "/data"
with open(path, "w") as file: file.write("mapped")
with open(path) as file: data = mmap.mmap(file.fileno(), 0, mmap.MAP_PRIVATE)
stage("ready")
os.rename(path, path + ".old")
stage("away")
os.unlink(path + ".old")
stage("done")
print(data[:]))",
                                shared.path()));
  run.MoveTo("n2");
  run.Release("ready");
  run.Await("away");
  run.MoveTo("n3");
  run.Release("away");
  run.Await("done");
  run.MoveTo("n2");
  run.CheckEnd();
}

TEST_CASE("a shared directory is renamed and created again", "[sample]") {
  const SharedDirectory shared;
  StagedRun(shared.cluster, Python(R"(
import shutil
top = sys.argv[1]
def fill(name):
    for i in range(100): os.mkdir(f"{top}/{name}{i}")
stage("ready")
fill("old"); os.rename(top, top + ".old"); os.mkdir(top); fill("new")
print(len(os.listdir(top)), len(os.listdir(top + ".old")))
shutil.rmtree(top); os.rename(top + ".old", top)
for name in os.listdir(top): os.rmdir(f"{top}/{name}")
stage("done"))",
                                   shared.path))
      .StayOnN2();
}

// The two talk through the directory, so no call goes home between open and
// write.
TEST_CASE("a descriptor keeps its file when the log is rotated", "[sample]") {
  const SharedDirectory shared;
  StagedRun(shared.cluster, Python(R"(
import tempfile
os.chdir(tempfile.mkdtemp(dir=sys.argv[1]))
def wait_for(name):
    while not os.path.exists(name): os.sched_yield()
open("log", "w").close()
if os.fork() == 0:
    for i in range(10):
        wait_for(f"open{i}"); os.link("log", f"log{i}")
        open("new", "w").close(); os.rename("new", "log"); os.mkdir(f"rotated{i}")
    os._exit(0)
stage("ready")
for i in range(10):
    for warm in range(20): os.close(os.open("log", os.O_RDONLY))
    log = os.open("log", os.O_WRONLY | os.O_APPEND)
    os.mkdir(f"open{i}"); wait_for(f"rotated{i}")
    os.getppid(); os.write(log, b"line"); os.close(log)
    print(open(f"log{i}").read())
os.wait()
stage("done"))",
                                   shared.path))
      .StayOnN2();
}

TEST_CASE(
    "a descriptor that waits in another process's socket has one position",
    "[sample]") {
  const SharedDirectory shared;
  StagedRun(shared.cluster, Python(R"(
import socket
ours, theirs = socket.socketpair()
asked, ask = os.pipe()
if os.fork() == 0:
    os.read(asked, 1); os.write(socket.recv_fds(theirs, 1, 1)[1][0], b"second"); os._exit(0)
fd = os.open(sys.argv[1] + "/file", os.O_RDWR | os.O_CREAT | os.O_TRUNC)
socket.send_fds(ours, [b"x"], [fd]); ours.close(); theirs.close()
stage("ready")
os.write(fd, b"first "); os.write(ask, b"x"); os.wait()
print(os.pread(fd, 99, 0))
stage("done"))",
                                   shared.path))
      .StayOnN2();
}

TEST_CASE("a watcher sees one close for a file whose writer migrates",
          "[sample]") {
  const SharedDirectory shared;
  StagedRun run(shared.cluster, Python(R"(
with open(sys.argv[1] + "/result", "wb", 0) as f:
    stage("ready"); f.write(b"half"); stage("away"); f.write(b"whole")
stage("done"))",
                                       shared.path));
  const int watch = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  REQUIRE(::inotify_add_watch(watch, (shared.path + "/result").c_str(),
                              IN_CLOSE_WRITE) >= 0);
  std::array<char, 4096> events{};
  run.MoveTo("n2");
  run.Release("ready");
  run.AwaitOnN2("away");
  run.MoveTo("n1");
  run.MoveTo("n2");
  CHECK(::read(watch, events.data(), events.size()) == -1);
  run.Release("away");
  run.CheckEnd();
  CHECK(::read(watch, events.data(), events.size()) == sizeof(inotify_event));
  ::close(watch);
}

TEST_CASE("a file that has just been closed cannot be mapped", "[sample]") {
  const SharedDirectory shared;
  StagedRun(shared.cluster, Python(R"(
import ctypes
libc = ctypes.CDLL(None)
os.chdir(sys.argv[1])
with open("file", "w") as f: f.write("text")
stage("ready")
for i in range(1000):
    fd = os.open("file", os.O_RDONLY); os.close(fd)
    assert libc.mmap(None, 4096, 1, 2, fd, None) == -1
stage("done"))",
                                   shared.path))
      .StayOnN2();
}

TEST_CASE("a migration creates no file in a shared directory", "[sample]") {
  const SharedDirectory shared;
  const auto before = std::filesystem::last_write_time(shared.path);
  StagedRun(shared.cluster, Python("stage('ready'); stage('done')")).StayOnN2();
  CHECK((std::filesystem::last_write_time(shared.path) == before));
}

TEST_CASE("a remote process sees a new mount at home", "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("needs root to mount");
  }
  const SharedDirectory shared;
  const std::string point = SharedDirectory::Make(shared.path + "/mounted");
  std::ofstream(point + "/input").close();  // for the native run
  StagedRun run(shared.cluster, Python(R"(
os.chdir(sys.argv[1])
stage("ready")
for i in range(100): os.stat("mounted")
stage("away")
print(os.path.exists("mounted/input"))
stage("done"))",
                                       shared.path));
  std::filesystem::remove(point + "/input");
  run.MoveTo("n2");
  run.Release("ready");
  run.AwaitOnN2("away");
  REQUIRE(::mount("none", point.c_str(), "tmpfs", 0, nullptr) == 0);
  std::ofstream(point + "/input").close();
  run.Release("away");
  CHECK_NOTHROW(run.CheckEnd());
  CHECK(::umount2(point.c_str(), MNT_DETACH) == 0);
}

}  // namespace

}  // namespace ssi::test
