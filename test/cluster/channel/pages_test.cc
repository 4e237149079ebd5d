// Tests demand paging of a mapped home file while connections break and while
// other processes write to the file.
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <random>

#include <catch2/catch.hpp>

#include "cluster/channel/behind_proxy.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a program pages in a mapped file while its connections are cut",
          "[sample][channel]") {
  const std::uint64_t seed = TestSeed();
  constexpr unsigned kCuts = 1000;
  BehindProxy nodes;
  Cluster& cluster = nodes.cluster();
  const std::string file = cluster.directory() + "/file";
  {
    std::ofstream out(file);
    std::mt19937_64 random(7);
    constexpr int kWords = (24 << 20) / 8;
    for (int i = 0; i < kWords; ++i) {
      const std::uint64_t word = random();
      out.write(reinterpret_cast<const char*>(&word), sizeof word);
    }
  }
  Spawn spawn;
  spawn.command = {std::string(SSI_GUEST_DIR) + "/mapped_pages", file, "300"};
  const auto native = RunToEnd(spawn);
  REQUIRE(Describe(native.status) == "exit 0");

  // It begins there undisturbed. Then each connection lives for a few pages.
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  spawn.in = cluster.directory() + "/begin";
  REQUIRE(::mkfifo(spawn.in.c_str(), 0600) == 0);
  const int begin = ::open(spawn.in.c_str(), O_RDWR | O_CLOEXEC);
  nodes.proxy().AlsoMemory();
  Job job(cluster, {"--on", "n2"}, spawn.command, spawn);
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(cluster.WaitForBodies("n2", 1));
  nodes.proxy().CutAtRandom(kCuts, seed, 2'000'000);
  REQUIRE(::write(begin, "x", 1) == 1);
  CHECK(Describe(job.front().Wait(100s)) == "exit 0");
  CHECK((ReadAllOf(spawn.out) == native.out));
  CHECK(nodes.proxy().cuts_left() < kCuts);
  ::close(begin);
}

// What the test writes to the file, by a mapping of its own.
class MappedByUs {
 public:
  explicit MappedByUs(const std::string& file) {
    const int fd = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    REQUIRE(fd >= 0);
    REQUIRE(::ftruncate(fd, kSize) == 0);
    void* memory =
        ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    ::close(fd);
    REQUIRE(memory != MAP_FAILED);
    bytes_ = static_cast<char*>(memory);
  }
  ~MappedByUs() { ::munmap(bytes_, kSize); }
  MappedByUs(const MappedByUs&) = delete;
  MappedByUs& operator=(const MappedByUs&) = delete;
  MappedByUs(MappedByUs&&) = delete;
  MappedByUs& operator=(MappedByUs&&) = delete;

  static constexpr std::size_t kSize = 2 << 20;
  char& operator[](std::size_t at) { return bytes_[at]; }

 private:
  char* bytes_ = nullptr;
};

TEST_CASE("a remote program sees writes that others make through a mapping",
          "[sample][channel]") {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
  Cluster cluster;
  const std::string file = cluster.directory() + "/file";
  MappedByUs ours(file);
  Spawn spawn;
  spawn.in = cluster.directory() + "/in";
  spawn.out = cluster.directory() + "/out";
  REQUIRE(::mkfifo(spawn.in.c_str(), 0600) == 0);
  const int told = ::open(spawn.in.c_str(), O_RDWR | O_CLOEXEC);
  Job job(cluster, {"--on", "n2"},
          {std::string(SSI_GUEST_DIR) + "/mapped_writes", file}, spawn);
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(cluster.SeenComputing("n2"));
  ours[0] = 'a';
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "a"; }, 20s));
  std::string expected = "a";
  for (char next = 'b'; next <= 'z'; ++next) {
    ours[MappedByUs::kSize / 2] = next;
    REQUIRE(::write(told, &next, 1) == 1);
    expected += next;
    REQUIRE(Eventually(
        [&] { return ReadAllOf(spawn.out).size() == expected.size(); }, 10s));
  }
  CHECK(ReadAllOf(spawn.out) == expected);
  CHECK(cluster.WaitForBodies("n2", 1));
  job.front().Kill(SIGTERM);
  CHECK(Describe(job.front().Wait(10s)) == "signal 15");
  ::close(told);
}

}  // namespace
}  // namespace ssi::test
