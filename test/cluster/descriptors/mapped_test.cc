// Tests migration of a program that has mapped a large home file.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include <catch2/catch.hpp>
#include <google/protobuf/util/json_util.h>

#include "proto/control.pb.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Says a byte of the file for each line that it reads.
const char* const kProgram = R"(
import mmap, os, sys
file = os.open('file', os.O_RDONLY)
size = os.fstat(file).st_size
bytes = mmap.mmap(file, size, mmap.MAP_SHARED, mmap.PROT_READ)
print('ready', flush=True)
for line in sys.stdin:
  at = int(line)
  print(bytes[at] if at < size else 'end', flush=True)
  if at >= size: break
)";

TEST_CASE("a mapped file is sent page by page with its current contents",
          "[sample]") {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
  constexpr std::uint64_t kSize = 256 << 20;
  Cluster cluster;
  Spawn spawn;
  spawn.directory = cluster.directory();
  spawn.in = spawn.directory + "/in";
  spawn.out = spawn.directory + "/out";
  const std::string file = spawn.directory + "/file";
  // Not all zeros: a hole would cost nothing anyway.
  std::ofstream(file) << std::string(1 << 20, 'a');
  REQUIRE(::truncate(file.c_str(), kSize) == 0);
  REQUIRE(::mkfifo(spawn.in.c_str(), 0600) == 0);
  const int in = ::open(spawn.in.c_str(), O_RDWR | O_CLOEXEC);
  auto write_at = [&file](off_t at) {
    const int fd = ::open(file.c_str(), O_WRONLY | O_CLOEXEC);
    CHECK(::pwrite(fd, "b", 1, at) == 1);
    ::close(fd);
  };
  std::string said = "ready\n";
  auto says = [&](std::uint64_t at, const std::string& byte) {
    const std::string line = std::to_string(at) + "\n";
    CHECK(::write(in, line.data(), line.size()) == std::ssize(line));
    said += byte + "\n";
    CHECK(Eventually([&] { return ReadAllOf(spawn.out) == said; }, 10s));
  };

  Job job(cluster, {"--stats", spawn.directory + "/stats"},
          {"python3", "-I", "-c", kProgram}, spawn);
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == said; }, 20s));
  REQUIRE(job.CommandPid() > 0);
  const bool away = job.MoveTo("n2");
  INFO(job.last_refusal());
  REQUIRE(away);
  CHECK(cluster.WaitForBodies("n2", 1));
  says(5, "97");
  says(kSize - 1, "0");
  write_at(5);          // of a page that is there
  write_at(kSize / 2);  // of one that nobody has touched
  says(5, "98");
  says(kSize / 2, "98");
  CHECK(job.MoveTo("n1"));
  write_at(6);
  says(6, "98");
  CHECK(job.MoveTo("n2"));
  says(6, "98");
  says(kSize, "end");
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
  ::close(in);

  wire::JobStats stats;
  REQUIRE(google::protobuf::util::JsonStringToMessage(
              ReadAllOf(spawn.directory + "/stats"), &stats)
              .ok());
  REQUIRE(stats.processes_size() == 1);
  REQUIRE(stats.processes(0).hops_size() == 3);
  for (const auto& hop : stats.processes(0).hops()) {
    CHECK(hop.bytes() < kSize / 8);
  }
}

}  // namespace
}  // namespace ssi::test
