// Tests networks that are slow or that drop large packets, as with a path MTU
// black hole, where small packets and heartbeats still pass.
#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <random>
#include <regex>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// This thread, and what it starts, have a network of their own.
class OwnNetwork {
 public:
  OwnNetwork() : before_(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)) {
    if (::unshare(CLONE_NEWNET) != 0) {
      SkipTest("only root can make a network");
    }
    Run("ip link set lo up");
  }
  ~OwnNetwork() {
    ::setns(before_, CLONE_NEWNET);
    ::close(before_);
  }
  OwnNetwork(const OwnNetwork&) = delete;
  OwnNetwork& operator=(const OwnNetwork&) = delete;
  OwnNetwork(OwnNetwork&&) = delete;
  OwnNetwork& operator=(OwnNetwork&&) = delete;

  // A bucket that is too small for a packet drops it (tc-tbf(8)).
  static void DropLargePackets() {
    Run("tc qdisc add dev lo root tbf rate 8gbit burst 1000 limit 10m");
  }
  static void Carry25Mbit() {
    Run("tc qdisc add dev lo root tbf rate 25mbit burst 128k latency 200ms");
  }

 private:
  static void Run(const std::string& command) {
    Spawn spawn;
    spawn.command = {"sh", "-c", command};
    if (const auto run = RunToEnd(spawn); Describe(run.status) != "exit 0") {
      SkipTest(command + ": " + run.err);
    }
  }

  int before_;
};

// Reads and writes at home, more at a time than a packet takes.
const char* const kBlocks = R"(
$| = 1;
open F, '<', 'input' or die;
print "ready\n";
<STDIN>;
while ($n = sysread F, $block, 7000) {
  $sum = ($sum * 31 + unpack '%32C*', $block) % 1000003;
  print $sum, ' ', substr($block, 0, 3000), "\n";
}
)";

class BlockReader {
 public:
  explicit BlockReader(const Cluster& cluster) {
    std::ofstream file(cluster.directory() + "/input");
    std::mt19937_64 random(7);
    for (int i = 0; i < 60'000; ++i) {
      file.put(static_cast<char>('a' + random() % 26));
    }
    spawn_.directory = cluster.directory();
    spawn_.in = cluster.directory() + "/go-on";
    spawn_.out = cluster.directory() + "/out";
    spawn_.err = cluster.directory() + "/err";
    REQUIRE(::mkfifo(spawn_.in.c_str(), 0600) == 0);
    go_on_ = ::open(spawn_.in.c_str(), O_RDWR | O_CLOEXEC);
  }
  ~BlockReader() { ::close(go_on_); }
  BlockReader(const BlockReader&) = delete;
  BlockReader& operator=(const BlockReader&) = delete;
  BlockReader(BlockReader&&) = delete;
  BlockReader& operator=(BlockReader&&) = delete;

  static std::vector<std::string> Command() { return {"perl", "-e", kBlocks}; }
  [[nodiscard]] const Spawn& spawn() const { return spawn_; }
  [[nodiscard]] bool Ready() const {
    return Eventually([&] { return ReadAllOf(spawn_.out) == "ready\n"; }, 30s);
  }
  void GoOn() const { CHECK(::write(go_on_, "\n", 1) == 1); }
  [[nodiscard]] std::string Native() const {
    Spawn native = spawn_;
    native.command = Command();
    Child program(native);
    GoOn();
    REQUIRE(Describe(program.Wait(30s)) == "exit 0");
    return ReadAllOf(spawn_.out);
  }

 private:
  Spawn spawn_;
  int go_on_ = -1;
};

TEST_CASE("a remote program continues when large packets start being dropped",
          "[channel]") {
  const OwnNetwork network;
  Cluster cluster(2, {"--grace", "60"});
  const BlockReader reader(cluster);
  const std::string native = reader.Native();
  Job job(cluster, {"--on", "n2"}, BlockReader::Command(), reader.spawn());
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(reader.Ready());
  REQUIRE(cluster.WaitForBodies("n2", 1));
  const auto body = cluster.Bodies("n2");
  OwnNetwork::DropLargePackets();
  reader.GoOn();
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK((ReadAllOf(reader.spawn().out) == native));
  CHECK(ReadAllOf(reader.spawn().err).empty());
}

TEST_CASE("programs migrate over a link that drops large packets",
          "[channel]") {
  const OwnNetwork network;
  Cluster cluster;
  OwnNetwork::DropLargePackets();
  const BlockReader reader(cluster);
  const std::string native = reader.Native();
  Job job(cluster, {"--on", "n2"}, BlockReader::Command(), reader.spawn());
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(reader.Ready());
  CHECK(cluster.WaitForBodies("n2", 1));
  CHECK(job.MoveTo("n1"));
  CHECK(job.MoveTo("n2"));
  reader.GoOn();
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK((ReadAllOf(reader.spawn().out) == native));
}

TEST_CASE("the balancer knows what a slow link costs before it has used it",
          "[sample]") {
  const OwnNetwork network;
  OwnNetwork::Carry25Mbit();
  const Cluster cluster(2, {"--balance"});
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job large(cluster, {},
            {std::string(SSI_GUEST_DIR) + "/changing_memory", "fast"}, spawn);
  const std::string pid = std::to_string(large.CommandPid());
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "."; }, 30s));
  const Job busy(cluster, {"--home"}, {"sh", "-c", "while :; do :; done"});
  std::string why;
  const std::regex price("would take [1-9][0-9]\\.. s to transfer");
  CHECK(Eventually(
      [&] {
        why = cluster.Ssictl({"why", "-v", pid}).out;
        return std::regex_search(why, price);
      },
      60s));
  CHECK_THAT(why, Contains(" 0 migrations"));
  CHECK(cluster.Bodies("n2").empty());
}

}  // namespace
}  // namespace ssi::test
