// Tests the conversion of memory that CRIU refuses or loses, in two processes
// that keep using it.
#include "checkpoint/memory/conversions.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::checkpoint {
namespace {

constexpr std::size_t kSize = std::size_t{3} * 4096;
constexpr int kBefore = 99;
constexpr int kAfter = 42;
constexpr int kRight = 7;  // the exit status of who has seen both

// A file without a name, which nobody has open but by this descriptor.
int MakeNameless(const std::string& directory) {
  std::string path = directory + "/file";
  int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  REQUIRE(::unlink(path.c_str()) == 0);
  REQUIRE(::ftruncate(fd, kSize) == 0);
  return fd;
}

volatile int* Map(int fd, int flags) {
  void* at = ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE, flags, fd, 0);
  REQUIRE(at != MAP_FAILED);
  return static_cast<volatile int*>(at);
}

class Children {
 public:
  ~Children() {
    for (HostPid pid : pids_) {
      ::kill(Raw(pid), SIGKILL);
      ::waitpid(Raw(pid), nullptr, 0);
    }
  }
  Children() = default;
  Children(const Children&) = delete;
  Children& operator=(const Children&) = delete;
  Children(Children&&) = delete;
  Children& operator=(Children&&) = delete;

  template <typename Does>
  void Start(const Does& does) {
    pid_t pid = ::fork();
    if (pid == 0) {
      ::_exit(does());
    }
    pids_.push_back(HostPid{pid});
  }
  // Stops them, converts their memory, makes the repairs, and lets them go on.
  void ConvertAll() const {
    std::vector<ProcessFacts> job;
    for (HostPid pid : pids_) {
      ::kill(Raw(pid), SIGSTOP);
      siginfo_t info{};
      REQUIRE(::waitid(P_PID, static_cast<id_t>(Raw(pid)), &info, WSTOPPED) ==
              0);
      auto facts = ReadProcessFacts(pid);
      REQUIRE(facts);
      job.push_back(*facts);
    }
    ConversionPlan plan = PlanConversions(job);
    CHECK(plan.shared.size() + plan.own.size() > 0);
    auto converted = Convert(plan);
    INFO((converted ? "" : converted.error().message));
    REQUIRE(converted);
    auto repaired =
        MakeRepairs(Repairs(plan.repairs.begin(), plan.repairs.end()));
    INFO((repaired ? "" : repaired.error().message));
    REQUIRE(repaired);
    for (HostPid pid : pids_) {
      CHECK(test::StateOf(Raw(pid)) == 'T');
      ::kill(Raw(pid), SIGCONT);
    }
  }
  [[nodiscard]] int StatusOf(std::size_t index) {
    int status = 0;
    REQUIRE(test::Eventually(
        [&] {
          return ::waitpid(Raw(pids_[index]), &status, WNOHANG) ==
                 Raw(pids_[index]);
        },
        std::chrono::seconds(20)));
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

 private:
  std::vector<HostPid> pids_;
};

TEST_CASE("shared memory without a name stays shared, and keeps its contents") {
  test::TemporaryDirectory directory;
  bool stays_open = GENERATE(false, true);
  int fd = MakeNameless(directory.path());
  volatile int* shared = Map(fd, MAP_SHARED);
  shared[1024] = kBefore;
  if (!stays_open) {
    ::close(fd);
  }
  std::array<int, 2> go{};
  REQUIRE(::pipe2(go.data(), O_CLOEXEC) == 0);
  Children children;
  children.Start([&] {
    char byte = 0;
    (void)!::read(go[0], &byte, 1);
    shared[0] = kAfter;
    return kRight;
  });
  children.Start([&] {
    while (shared[0] != kAfter) {
      ::sched_yield();
    }
    int in_file = kAfter;
    if (stays_open) {
      (void)!::pread(fd, &in_file, sizeof(in_file), 0);
    }
    return shared[1024] == kBefore && in_file == kAfter ? kRight : 1;
  });
  children.ConvertAll();
  REQUIRE(::write(go[1], "x", 1) == 1);
  CHECK(children.StatusOf(0) == kRight);
  CHECK(children.StatusOf(1) == kRight);
  ::close(go[0]);
  ::close(go[1]);
  ::munmap(const_cast<int*>(shared), kSize);
  if (stays_open) {
    ::close(fd);
  }
}

TEST_CASE("a private copy of a file without a name keeps its contents") {
  test::TemporaryDirectory directory;
  int fd = GENERATE(0, 1) == 0 ? MakeNameless(directory.path())
                               : ::memfd_create("x", MFD_CLOEXEC);
  REQUIRE(::ftruncate(fd, kSize) == 0);
  REQUIRE(::pwrite(fd, &kBefore, sizeof(kBefore), 4096) == sizeof(kBefore));
  volatile int* own = Map(fd, MAP_PRIVATE);
  ::close(fd);
  std::array<int, 2> go{};
  REQUIRE(::pipe2(go.data(), O_CLOEXEC) == 0);
  Children children;
  children.Start([&] {
    own[0] = kAfter;
    char byte = 0;
    (void)!::read(go[0], &byte, 1);
    return own[0] == kAfter && own[1024] == kBefore ? kRight : 1;
  });
  children.ConvertAll();
  REQUIRE(::write(go[1], "x", 1) == 1);
  CHECK(children.StatusOf(0) == kRight);
  ::close(go[0]);
  ::close(go[1]);
  ::munmap(const_cast<int*>(own), kSize);
}

}  // namespace
}  // namespace ssi::checkpoint
