// Shared memory whose bytes go where all its users are, and come back.
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <filesystem>

#include "cluster/channel/behind_proxy.h"
#include "cluster/memory/sharing.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// The three members of the litmus tests, as one job.
class Family {
 public:
  Family(const Cluster& cluster, const std::string& kind)
      : cluster_(cluster),
        subject_(&cluster, Mode::kAway, {OwnProgram(), "150", kind, "family"},
                 until_.spawn) {
    REQUIRE(Eventually([&] { return ChildrenOf(subject_.pid()).size() == 2; },
                       60s));
    members_ = ChildrenOf(subject_.pid());
    members_.push_back(subject_.pid());
  }

  [[nodiscard]] pid_t member(std::size_t which) const {
    return members_.at(which % members_.size());
  }
  void Send(std::size_t which, const std::string& node) const {
    cluster_.Ssictl({"migrate", std::to_string(member(which)), node});
  }
  // All are there, and compute with the bytes.
  [[nodiscard]] bool Gather(const std::string& node) const {
    return Eventually(
        [&] {
          for (std::size_t which = 0; which < members_.size(); ++which) {
            Send(which, node);
          }
          return Eventually(
              [&] { return GuestsWithPagesOf(cluster_, node, kFollowed) == 3; },
              2s);
        },
        60s);
  }
  void CheckEnd() {
    until_.Now();
    CheckPassed(subject_);
    CHECK(subject_.out() == "PASS\nPASS\nPASS\n");
  }
  Subject& subject() { return subject_; }

 private:
  // Others that run the same one could attach memory of System V.
  [[nodiscard]] std::string OwnProgram() const {
    const std::string copy = until_.folder.path() + "/litmus";
    std::filesystem::copy_file(kLitmus, copy);
    return copy;
  }

  const Cluster& cluster_;
  Until until_;
  Subject subject_;
  std::vector<pid_t> members_;
};

void CheckFollows(const std::string& kind, std::size_t rounds) {
  INFO(kind);
  const Cluster cluster(3);
  Family family(cluster, kind);
  for (std::size_t round = 0; round < rounds; ++round) {
    REQUIRE(family.Gather(round % 4 == 3 ? "n3" : "n2"));
    family.Send(round, round % 2 == 0 ? "n1" : "n3");
  }
  REQUIRE(family.Gather("n2"));
  CHECK_THAT(cluster.Ssictl({"why", std::to_string(family.member(0))}).out,
             Catch::Contains("3.0 MiB of its shared memory have followed it"));
  family.CheckEnd();
}
TEST_CASE("litmus tests while the bytes follow their users", "[sample]") {
  CheckFollows(GENERATE("anonymous", "system-v", "unlinked"), 4);
}
TEST_CASE("litmus tests while the bytes follow their users, for long") {
  CheckFollows(GENERATE("anonymous", "system-v", "unlinked"), 60);
}

TEST_CASE("copies, calls, faults and locks on bytes that follow", "[sample]") {
  const Cluster cluster(3);
  for (const Mode mode : {Mode::kAway, Mode::kHopping}) {
    INFO(NameOfMode(mode));
    const Until until;
    Subject subject(&cluster, mode, {kTouches, "100", "followed"}, until.spawn);
    CHECK(Eventually(
        [&] {
          if (mode == Mode::kAway) {  // the faults leave it at home
            cluster.Ssictl({"migrate", std::to_string(subject.pid()), "n2"});
          }
          // On a busy machine one that hops has left before its bytes come.
          return subject.out().contains("ok a robust lock") &&
                 (mode == Mode::kAway
                      ? GuestsWithPagesOf(cluster, "n2", kFollowed) > 0
                      : subject.hops() >= 8);
        },
        60s));
    until.Now();
    CheckPassed(subject);
  }
}

TEST_CASE("connections break while bytes are touched, and move", "[sample]") {
  constexpr std::uint64_t kSeed = 41;
  constexpr unsigned kCuts = 6;
  BehindProxy nodes;
  Family family(nodes.cluster(), "anonymous");
  for (std::size_t round = 0; round < 3; ++round) {
    REQUIRE(family.Gather("n2"));
    nodes.proxy().CutAtRandom(kCuts, kSeed + round, 30'000);
    CHECK(Eventually(
        [&] {
          family.Send(round, "n1");
          return nodes.proxy().cuts_left() == 0;
        },
        60s));
  }
  family.CheckEnd();
}

TEST_CASE("a member is killed while the others use their bytes", "[sample]") {
  const Cluster cluster;
  Family family(cluster, "anonymous");
  REQUIRE(family.Gather("n2"));
  if (GENERATE(false, true)) {
    family.Send(1, "n1");  // in mid-touch, then
  }
  ::kill(family.member(0), SIGKILL);
  family.Send(1, "n1");
  family.Send(2, "n1");
  CHECK(cluster.WaitForBodies("n2", 0));
  ::kill(family.member(1), SIGKILL);
  ::kill(family.member(2), SIGTERM);
  CHECK(Describe(family.subject().End()) == "signal 15");
  CHECK(family.subject().err() == "");
}

// It counts there until it is told, by the same memory.
constexpr const char* kCounts = R"(
import ctypes, os, sys
c = ctypes.CDLL(None); c.mmap.restype = ctypes.c_void_p
file = os.open(sys.argv[1], os.O_RDWR)
at = c.mmap(None, 4096, 3, 1, file, 0)
os.close(file); os.unlink(sys.argv[1]); print('mapped', flush=True)
view = memoryview((ctypes.c_byte * 16).from_address(at)).cast('B')
while not view[8]: view[0] = (view[0] + 1) % 256
print('PASS'))";

TEST_CASE("bytes stay that somebody else can come to", "[sample]") {
  SkipTestWithout(kPython);
  const std::string how = GENERATE("mapped", "open", "named");
  INFO(how);
  const Cluster cluster;
  const std::string name = "/dev/shm/ssi-stays-" + std::to_string(::getpid());
  int file = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  REQUIRE(::ftruncate(file, 4096) == 0);
  auto map = [&file] {
    void* at =
        ::mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    ::close(file);
    return static_cast<volatile char*>(at);
  };
  volatile char* bytes = how == "mapped" ? map() : nullptr;
  if (how == "named") {
    REQUIRE(::link(name.c_str(), (name + "-too").c_str()) == 0);
    ::close(file);
  }
  Subject subject(&cluster, Mode::kAway, {kPython, "-c", kCounts, name});
  CHECK(Eventually([&] { return subject.out().contains("mapped"); }, 60s));
  const std::string pid = std::to_string(subject.pid());
  cluster.Ssictl({"home", pid});  // from now on it is known as unlinked
  CHECK(Eventually(
      [&] {
        cluster.Ssictl({"migrate", pid, "n2"});
        return cluster.Ssictl({"why", pid}).out.contains("touches a second");
      },
      60s));
  Witness witness(cluster, "n2", true);
  const double before = witness.AwaySeconds();
  CHECK(Eventually([&] { return witness.AwaySeconds() > before + 0.05; }, 60s));
  CHECK(GuestsWithPagesOf(cluster, "n2", kFollowed) == 0);
  if (how == "named") {
    file = ::open((name + "-too").c_str(), O_RDWR | O_CLOEXEC);
    ::unlink((name + "-too").c_str());
  }
  bytes = bytes == nullptr ? map() : bytes;
  bytes[8] = 1;
  CheckPassed(subject);
  ::munmap(const_cast<char*>(bytes), 4096);  // NOLINT: it is ours again
}

}  // namespace
}  // namespace ssi::test
