// Other processes fill the disk while a remote program writes to it.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// One that is small, and that a test can fill.
class SmallDisk {
 public:
  explicit SmallDisk(std::string path) : path_(std::move(path)) {
    REQUIRE(::mkdir(path_.c_str(), 0700) == 0);
    REQUIRE(::mount("none", path_.c_str(), "tmpfs", 0, "size=300m") == 0);
  }
  ~SmallDisk() { ::umount2(path_.c_str(), MNT_DETACH); }
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;
  SmallDisk(SmallDisk&&) = delete;
  SmallDisk& operator=(SmallDisk&&) = delete;

  void Fill() const {
    const int rest =
        ::open((path_ + "/rest").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    for (off_t size = 1 << 28, at = 0; size >= 4096; size /= 2) {
      at += ::posix_fallocate(rest, at, size) == 0 ? size : 0;
    }
    ::close(rest);
  }

 private:
  std::string path_;
};

// Writes until it is told that the disk is full, and then once more, before it
// ends as `ending` says.
Spawn Writer(const Cluster& cluster, std::vector<std::string> run,
             const std::string& ending) {
  const std::string program = R"(
$| = 1;
my $bytes = 'x' x 8192;
open(my $f, '>', 'disk/file') or die;
for (1 .. 200) { syswrite($f, $bytes) == 8192 or die; }
print "written\n";
<STDIN>;
syswrite($f, $bytes) == 8192 or exit 3;
)";
  run.insert(run.end(), {"perl", "-e", program + ending});
  Spawn spawn = cluster.Ours(std::move(run));
  spawn.directory = cluster.directory();
  spawn.in = cluster.directory() + "/go-on";
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  return spawn;
}

// How it ends when others fill the disk before its last write.
std::string EndOf(const Spawn& spawn, const SmallDisk& disk) {
  const int go_on = ::open(spawn.in.c_str(), O_RDWR | O_CLOEXEC);
  ::unlink(spawn.out.c_str());  // what an earlier one said
  Child program(spawn);
  CHECK(Eventually([&] { return ReadAllOf(spawn.out) == "written\n"; }, 20s));
  disk.Fill();
  CHECK(::write(go_on, "\n", 1) == 1);
  std::string end = Describe(program.Wait(20s));
  ::close(go_on);
  return end;
}

TEST_CASE("a job fails if a full disk truncates its result",
          "[sample][files]") {
  if (::geteuid() != 0) {
    SkipTest("only root can mount a small disk");
  }
  Cluster cluster;
  REQUIRE(::mkfifo((cluster.directory() + "/go-on").c_str(), 0600) == 0);
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  for (const char* ending : {"POSIX::_exit(0)", "close($f); exit 0"}) {
    INFO(ending);
    const std::string program = std::string("use POSIX; ") + ending;
    {
      const SmallDisk disk(cluster.directory() + "/disk");
      CHECK(EndOf(Writer(cluster, {}, program), disk) == "exit 3");
    }
    ::rmdir((cluster.directory() + "/disk").c_str());
    {
      const SmallDisk disk(cluster.directory() + "/disk");
      const auto spawn = Writer(cluster, {ssirun, "--on", "n2"}, program);
      CHECK(EndOf(spawn, disk) == "exit 125");
      CHECK_THAT(ReadAllOf(spawn.err),
                 Contains("was not notified that data written to") &&
                     Contains("/disk/file is lost: No space left"));
    }
    ::rmdir((cluster.directory() + "/disk").c_str());
  }
}

}  // namespace
}  // namespace ssi::test
