// Runs guests/consistency with its processes spread over three nodes. A failure
// is a fault of a cache or of a delayed write, and is never to be retried away.
// SSI_TEST_SEED is the first seed, and SSI_CONSISTENCY_SEEDS their number.

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <random>
#include <sstream>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/cluster.h"
#include "support/environment.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// Half of the seeds aim at one mechanism, which finds its faults much sooner.
constexpr std::array kThemes = {
    // Write-behind against a lock in memory, against mappings, and alone.
    "yield,append,keepwriters",
    "write,mapro,mapprivate,pwrite,load,keepwriters,outside,ftruncate",
    "write,append,read,fstat,exec,child,thread,signal,keepwriters,outside",
    // Memory that follows its users.
    "shm,sysv,send,receive,store,load,outside",
    "inflight,receive,store,load,outside",
    // Copies of mapped files, and of deleted ones.
    "maprw,mapro,mapprivate,store,load,munmap,outside",
    "mapprivate,pwrite,load,unlink,link,filedata,spin,keepwriters,outside",
    // Names, files that lose theirs, and positions.
    "newtop,newdir,replace,unlink,reopen,stat,readdir,symlink,follow,newfile",
    "pwrite,open,rotate,filedata,keepwriters,outside",
    "read,write,send,receive,dup,open,inherit,keepwriters,outside",
};

enum class Files : std::uint8_t { kAtHome, kShared };
using Placement = std::array<std::string, 3>;

std::vector<std::uint64_t> Seeds() {
  const char* count = std::getenv("SSI_CONSISTENCY_SEEDS");
  std::vector<std::uint64_t> seeds(count != nullptr ? std::stoul(count) : 54);
  std::iota(seeds.begin(), seeds.end(), TestSeed());
  return seeds;
}

std::vector<std::string> Command(std::uint64_t seed,
                                 const std::string& more = "") {
  const std::string features =
      seed % 2 == 0 ? "random" : kThemes.at(seed / 2 % kThemes.size());
  return {std::string(SSI_GUEST_DIR) + "/consistency", std::to_string(seed),
          features + more};
}

// Often all on one node: shared memory follows only then.
Placement SomePlacement(std::mt19937_64& random) {
  auto node = [&random](unsigned first) {
    return "n" + std::to_string(first + random() % (4 - first));
  };
  const std::string away = node(2);
  return random() % 5 < 2 ? Placement{away, away, away}
                          : Placement{away, node(1), node(1)};
}

void Place(const Cluster& cluster, const std::string& pids,
           const Placement& nodes) {
  std::istringstream words(pids);
  for (const std::string& node : nodes) {
    std::string pid;
    words >> pid;
    (void)cluster.Ssictl(
        {"migrate", pid, node});  // it may be there, or on its way
  }
}

void CheckSeed(std::uint64_t seed, Files files, const std::string& more = "") {
  const TemporaryDirectory directory;
  std::vector<std::string> options;
  for (const char* name : {"/top", "/tree"}) {
    std::filesystem::create_directory(directory.path() + name);
    if (files == Files::kShared) {
      options.insert(options.end(), {"--shared", directory.path() + name});
    }
  }
  const Cluster cluster(3, options);
  Spawn spawn = cluster.Ours(Command(seed, more));
  INFO("seed " << seed << ": " << spawn.command.back());
  spawn.command.push_back(std::string(SSI_BIN_DIR) + "/ssirun");
  spawn.directory = directory.path();
  spawn.out = directory.path() + "/out";
  spawn.err = directory.path() + "/err";
  spawn.new_session = true;
  Child run(spawn);
  const pid_t group = run.pid();
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out).ends_with("ready\n"); },
                     60s));
  const std::string pids = ReadAllOf(spawn.out);

  std::mt19937_64 random(seed);
  const bool hops = random() % 3 == 0;
  const Placement nodes = SomePlacement(random);
  CHECK(Eventually(
      [&] {
        Place(cluster, pids, nodes);
        return !cluster.Bodies(nodes[0]).empty();
      },
      60s));
  std::ofstream(directory.path() + "/ready").close();
  // A process that has had to come home is sent away again.
  (void)Eventually(
      [&] {
        if (run.Wait(120ms)) {
          return true;
        }
        Place(cluster, pids, hops ? SomePlacement(random) : nodes);
        return false;
      },
      120s);
  CHECK(Describe(run.Wait(0s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out).substr(pids.size()) + ReadAllOf(spawn.err) ==
        "PASS\n");
  ::kill(-group, SIGKILL);
  ::umount2((directory.path() + "/tree/mount").c_str(), MNT_DETACH);
}

// Runs are short, so the fast path is used from the first call.
void CheckSeeds(Files files, const std::string& lacking = "",
                const std::string& more = "") {
  const Environment probes("SSI_LOCAL_PROBE", "-gate_patience" + lacking);
  for (const std::uint64_t seed : Seeds()) {
    CheckSeed(seed, files, more);
  }
}

TEST_CASE("the model holds natively") {
  for (const std::uint64_t seed : Seeds()) {
    const TemporaryDirectory directory;
    Spawn spawn;
    spawn.command = Command(seed);
    spawn.directory = directory.path();
    const Output run = RunToEnd(spawn);
    CHECK(run.out + run.err == "PASS\n");
  }
}

TEST_CASE("consistency of files of home") {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
  CheckSeeds(Files::kAtHome);
}

TEST_CASE("consistency without a file server") {
  CheckSeeds(Files::kAtHome, ",-file_server");
}

TEST_CASE("consistency of shared directories") {
  CheckSeeds(Files::kShared);
}

TEST_CASE("consistency with mounts that only home has") {
  if (::unshare(CLONE_NEWNS) != 0) {
    SkipTest("needs root to mount");
  }
  REQUIRE(::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0);
  CheckSeeds(Files::kShared, "", ",mount,outside");
}

}  // namespace

}  // namespace ssi::test
