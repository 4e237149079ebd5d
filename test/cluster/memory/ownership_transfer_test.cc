// Tests that ownership of shared memory passes to the node where all its users
// run, and back home.
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <functional>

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
        subject_(&cluster, Mode::kAway, {kLitmus, "150", kind, "family"},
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
  [[nodiscard]] std::string Explain() const {
    std::string text = subject_.out() + subject_.err();
    for (const pid_t pid : members_) {
      text += cluster_.Ssictl({"why", std::to_string(pid)}).out;
    }
    return text;
  }
  void CheckEnd() {
    until_.Now();
    CheckPassed(subject_);
    CHECK(subject_.out() == "PASS\nPASS\nPASS\n");
  }
  Subject& subject() { return subject_; }

 private:
  const Cluster& cluster_;
  StopFile until_;
  Subject subject_;
  std::vector<pid_t> members_;
};

void CheckFollows(std::size_t rounds) {
  const Cluster cluster(3);
  Family family(cluster, "anonymous");
  for (std::size_t round = 0; round < rounds; ++round) {
    REQUIRE(family.Gather(round % 4 == 3 ? "n3" : "n2"));
    family.Send(round, round % 2 == 0 ? "n1" : "n3");
  }
  REQUIRE(family.Gather("n2"));
  CHECK_THAT(cluster.Ssictl({"why", std::to_string(family.member(0))}).out,
             Catch::Contains("3.0 MiB of its shared memory followed it"));
  family.CheckEnd();
}
TEST_CASE("litmus tests while shared memory follows its users", "[sample]") {
  CheckFollows(4);
}
TEST_CASE("litmus tests while shared memory follows its users, long run") {
  CheckFollows(60);
}

TEST_CASE("litmus tests on shared memory that must stay at home", "[sample]") {
  const Cluster cluster;
  Family family(cluster, GENERATE("system-v", "unlinked"));
  CHECK(Eventually(
      [&] {
        for (std::size_t which = 0; which < 3; ++which) {
          family.Send(which, "n2");
        }
        return cluster.Bodies("n2").size() == 3 &&
               cluster.Ssictl({"why", std::to_string(family.member(0))})
                   .out.contains("remote accesses per second");
      },
      60s));
  CHECK(GuestsWithPagesOf(cluster, "n2", kFollowed) == 0);
  family.CheckEnd();
}

TEST_CASE("copies, calls, faults and locks on remotely owned memory",
          "[sample]") {
  const Cluster cluster(3);
  for (const Mode mode : {Mode::kAway, Mode::kHopping}) {
    INFO(NameOfMode(mode));
    const StopFile until;
    Subject subject(&cluster, mode, {kTouches, "100", "followed"}, until.spawn);
    CHECK(Eventually(
        [&] {
          if (mode == Mode::kAway) {  // the faults make it rest at home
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

TEST_CASE("connections break during remote accesses and ownership transfers",
          "[sample]") {
  constexpr std::uint64_t kSeed = 41;
  constexpr unsigned kCuts = 6;
  BehindProxy nodes;
  Family family(nodes.cluster(), "anonymous");
  for (std::size_t round = 0; round < 3; ++round) {
    REQUIRE(family.Gather("n2"));
    nodes.proxy().CutAtRandom(kCuts, kSeed + round, 30'000);
    const bool is_cut = Eventually(
        [&] {
          family.Send(round, "n1");
          // On a busy machine their timers bring the others home for minutes.
          family.Send(round + 1, "n2");
          family.Send(round + 2, "n2");
          return nodes.proxy().cuts_left() == 0;
        },
        60s);
    INFO(nodes.proxy().cuts_left() << " cuts left\n" << family.Explain());
    CHECK(is_cut);
  }
  family.CheckEnd();
}

TEST_CASE("a process is killed while others use the shared memory",
          "[sample]") {
  const Cluster cluster;
  Family family(cluster, "anonymous");
  REQUIRE(family.Gather("n2"));
  if (GENERATE(false, true)) {
    family.Send(1, "n1");  // during a remote access, then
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
if sys.argv[1].isdigit():
  c.shmat.restype = ctypes.c_void_p
  at = c.shmat(int(sys.argv[1]), None, 0); c.shmctl(int(sys.argv[1]), 0, None)
else:
  file = os.open(sys.argv[1], os.O_RDWR)
  at = c.mmap(None, 4096, 3, 1, file, 0)
  os.close(file); os.unlink(sys.argv[1])
print('mapped', flush=True)
view = memoryview((ctypes.c_byte * 16).from_address(at)).cast('B')
while not view[8]: view[0] = (view[0] + 1) % 256
print('PASS'))";

// Runs kCounts on n2, and ends it through the mapping that `map_here` makes.
void CheckBytesStay(const std::string& memory,
                    const std::function<void*()>& map_here) {
  SkipTestWithout(kPython);
  const Cluster cluster;
  Subject subject(&cluster, Mode::kAway, {kPython, "-c", kCounts, memory});
  CHECK(Eventually([&] { return subject.out().contains("mapped"); }, 60s));
  const std::string pid = std::to_string(subject.pid());
  cluster.Ssictl({"home", pid});  // from now on it is known as unlinked
  CHECK(Eventually(
      [&] {
        cluster.Ssictl({"migrate", pid, "n2"});
        return cluster.Ssictl({"why", pid})
            .out.contains("remote accesses per second");
      },
      60s));
  Witness witness(cluster, "n2", true);
  const double before = witness.AwaySeconds();
  CHECK(Eventually([&] { return witness.AwaySeconds() > before + 0.05; }, 60s));
  CHECK(GuestsWithPagesOf(cluster, "n2", kFollowed) == 0);
  void* bytes = map_here();
  static_cast<volatile char*>(bytes)[8] = 1;
  CheckPassed(subject);
  ::munmap(bytes, 4096);
}

// A descriptor that waits in a socket is in no process's table.
class DescriptorInFlight {
 public:
  explicit DescriptorInFlight(int file) {
    REQUIRE(::socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends_.data()) ==
            0);
    msghdr message = Message();
    cmsghdr* header = CMSG_FIRSTHDR(&message);
    *header = {CMSG_LEN(sizeof file), SOL_SOCKET, SCM_RIGHTS};
    std::memcpy(CMSG_DATA(header), &file, sizeof file);
    REQUIRE(::sendmsg(ends_[0], &message, 0) == 0);
    ::close(file);
    ::close(ends_[0]);
  }

  int Receive() {
    msghdr message = Message();
    REQUIRE(::recvmsg(ends_[1], &message, MSG_CMSG_CLOEXEC) == 0);
    ::close(ends_[1]);
    int file = -1;
    std::memcpy(&file, &control_[CMSG_LEN(0)], sizeof file);
    return file;
  }

 private:
  msghdr Message() {
    msghdr message{};
    message.msg_control = control_.data();
    message.msg_controllen = control_.size();
    return message;
  }

  std::array<int, 2> ends_{};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control_{};
};

TEST_CASE("shared memory stays at home if another process can reach it",
          "[sample]") {
  const std::string how = GENERATE("mapped", "open", "named", "in a socket");
  INFO(how);
  const std::string name = "/dev/shm/ssi-stays-" + std::to_string(::getpid());
  const int file = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  REQUIRE(::ftruncate(file, 4096) == 0);
  auto map = [](int fd) {
    void* at = ::mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    ::close(fd);
    return at;
  };
  if (how == "mapped") {
    CheckBytesStay(name, [bytes = map(file)] { return bytes; });
  } else if (how == "open") {
    CheckBytesStay(name, [&] { return map(file); });
  } else if (how == "named") {
    const std::string other = name + "-too";
    REQUIRE(::link(name.c_str(), other.c_str()) == 0);
    ::close(file);
    CheckBytesStay(name, [&] {
      const int again = ::open(other.c_str(), O_RDWR | O_CLOEXEC);
      ::unlink(other.c_str());
      return map(again);
    });
  } else {
    DescriptorInFlight sent(file);
    CheckBytesStay(name, [&] { return map(sent.Receive()); });
  }
}

// Linux lets any process attach a segment that has been removed.
TEST_CASE("a removed System V segment stays at home", "[sample]") {
  const int id = ::shmget(IPC_PRIVATE, 4096, 0600);
  CheckBytesStay(std::to_string(id), [id] { return ::shmat(id, nullptr, 0); });
}

}  // namespace
}  // namespace ssi::test
