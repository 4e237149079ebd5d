// A node keeps a file's pages after it is closed, but never shows old ones.

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"

namespace ssi::test {
namespace {

TEST_CASE("a file that changes between two readers is read anew", "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import zlib
def write(name, mode, byte):
    with open(name, mode) as f: f.write(bytes([byte]) * 300000)
    os.utime(name, (1, 1))
def show():
    for _ in 1, 2:
        with open("data", "rb") as f: print(zlib.crc32(f.read()))
stage("ready")
for i in range(0, 40, 4):
    write("data", "wb", i); show()
    write("data", "r+b", i + 1); show()
    write("new", "wb", i + 2); os.rename("new", "data"); show()
    with open("data", "rb", 0) as f:
        print(f.read(1)); write("data", "r+b", i + 3); print(f.read(1), f.tell())
    show(); os.remove("data")
stage("done"))"))
      .StayOnN2();
}

TEST_CASE("a cached file stays readable while its fds come and go",
          "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, Python(R"(
import zlib
with open("data", "wb") as f:
    for i in range(200): f.write(bytes([i]) * 200000)
def show(fd, at): print(zlib.crc32(os.pread(fd, 70000, at)))
stage("ready")
for at in range(0, 20 << 20, 1 << 17):
    fd = os.open("data", os.O_RDONLY); show(fd, at); os.close(fd)
fd = os.open("data", os.O_RDONLY)
copy = os.dup(fd); os.close(fd); show(copy, 24 << 20)
try: os.dup2(99, copy)
except OSError: os.stat("."); show(copy, 28 << 20)
os.dup2(copy, 50); os.dup2(1, copy); os.stat("."); show(50, 32 << 20)
os.remove("data"); show(50, 36 << 20)
stage("done"))"))
      .StayOnN2();
}

TEST_CASE("O_DIRECT applies to a file that was cached", "[sample]") {
  StagedRun(Cluster(), Python(R"(
import fcntl
with open("data", "wb") as f: f.write(bytes(200000))
stage("ready")
fd = os.open("data", os.O_RDONLY); os.read(fd, 1)
try: fcntl.fcntl(fd, fcntl.F_SETFL, os.O_DIRECT); print(os.read(fd, 1))
except OSError as error: print(error)
stage("done"))"))
      .StayOnN2();
}

}  // namespace
}  // namespace ssi::test
