// Tests that a job's namespaces look like the host to a program, and provide
// what CRIU needs.
#include "checkpoint/space/job_namespaces.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "checkpoint/criu/find_criu.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

using namespace std::chrono_literals;
using test::Describe;

constexpr auto kLimit = 20s;

JobNamespaces MakeSpace(std::optional<ClockTimes> clocks = std::nullopt) {
  auto space = JobNamespaces::Make(clocks);
  if (!space) {
    test::SkipTest(space.error().message);
  }
  return *std::move(space);
}

int Execute(const std::vector<std::string>& command) {
  std::vector<char*> arguments;
  for (const auto& word : command) {
    arguments.push_back(const_cast<char*>(word.c_str()));
  }
  arguments.push_back(nullptr);
  ::execvp(arguments[0], arguments.data());
  return 127;
}

int Wait(HostPid pid) {
  int status = 0;
  REQUIRE(::waitpid(Raw(pid), &status, 0) == Raw(pid));
  return status;
}

// Runs a shell script inside; what it prints.
std::string Inside(JobNamespaces& space, const std::string& script,
                   Numbers numbers = Numbers::kNext) {
  test::TemporaryDirectory directory;
  std::string out = directory.path() + "/out";
  auto pid = space.Fork(numbers, [&] {
    int fd = ::open(out.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ::dup2(fd, 1);
    ::dup2(fd, 2);
    return Execute({"sh", "-c", script});
  });
  REQUIRE(pid);
  INFO(script);
  CHECK(Describe(Wait(*pid)) == "exit 0");
  return test::ReadAllOf(out);
}

std::string Outside(const std::string& script) {
  test::Spawn spawn;
  spawn.command = {"sh", "-c", script};
  return test::RunToEnd(spawn).out;
}

TEST_CASE("helper pids are taken from the largest gap", "[space]") {
  constexpr pid_t kMost = 4'194'304;
  CHECK(PidInLargestGap({}, kMost) == (kMost + 300) / 2);
  CHECK(PidInLargestGap({1, 2, 3, 4}, 32768) == (32768 + 300) / 2);
  // A job that has used nearly all: before it is more room than behind it.
  CHECK(PidInLargestGap({30000, 30001}, 32768) == (30000 + 300) / 2);
  CHECK(PidInLargestGap({300, 10000, 20000, 32767}, 32768) > 20000);
  CHECK(PidInLargestGap({40000}, 32768) < 32768);
}

TEST_CASE("clock offsets add up", "[space]") {
  ClockTimes now{1000s, 2000s};
  const std::string none = "monotonic 0 0\nboottime 0 0\n";
  CHECK(OffsetsFor(now, now, none) == none);
  CHECK(OffsetsFor({1500s + 5ns, 1000s}, now, none) ==
        "monotonic 500 5\nboottime -1000 0\n");
  // The kernel takes no negative nanoseconds.
  CHECK(OffsetsFor({1000s - 5ns, 2000s}, now, none) ==
        "monotonic -1 999999995\nboottime 0 0\n");
  // In a namespace that has offsets itself.
  CHECK(OffsetsFor({1001s, 2002s}, now,
                   "monotonic        100         0\n"
                   "boottime         -50         7\n") ==
        "monotonic 101 0\nboottime -48 7\n");
  CHECK_FALSE(OffsetsFor(now, now, ""));
}

TEST_CASE("a program in a job's namespaces sees the same system as outside",
          "[space]") {
  auto space = MakeSpace();
  for (const char* script :
       {"id -u; id -g; id -un", "pwd; echo $HOME; umask", "ls -id . / /tmp",
        "stat -c '%u %a' .", "grep -v '^$' /etc/passwd | wc -l", "ulimit -a",
        "cat /proc/self/cgroup", "hostname"}) {
    INFO(script);
    CHECK(Inside(space, script) == Outside(script));
  }
}

TEST_CASE("an ordinary user gets no privilege in a job's namespaces",
          "[space]") {
  if (::geteuid() == 0) {
    return;  // root has his own
  }
  auto space = MakeSpace();
  CHECK(Inside(space,
               "grep -c -E '^Cap(Prm|Eff|Inh|Amb):.0*$' "
               "/proc/self/status") == "4\n");
}

TEST_CASE("a job's pid namespace starts at 1 and hides other processes",
          "[space]") {
  auto space = MakeSpace();
  CHECK(Inside(space, "echo $$ $PPID") == "2 0\n");
  CHECK(Inside(space, "cat /proc/1/cmdline | tr '\\0' .") == "ssi-space.");
  CHECK(Inside(space, "cd /proc && ls -d [0-9]* | wc -l") != "0\n");
  CHECK(Inside(space, "test -e /proc/" + std::to_string(::getpid()) +
                          " || echo hidden") == "hidden\n");
}

TEST_CASE("files created in a job's namespaces belong to the user and persist",
          "[space]") {
  test::TemporaryDirectory directory;
  std::string made = directory.path() + "/made";
  {
    auto space = MakeSpace();
    Inside(space, "umask 022; echo kept > " + made);
  }
  struct stat info {};
  REQUIRE(::stat(made.c_str(), &info) == 0);
  CHECK(info.st_uid == ::geteuid());
  CHECK(info.st_gid == ::getegid());
  CHECK(test::ReadAllOf(made) == "kept\n");
}

TEST_CASE("an exit status reaches the parent outside the job's namespaces",
          "[space]") {
  auto space = MakeSpace();
  auto exits = space.Fork(Numbers::kNext, [] { return 37; });
  REQUIRE(exits);
  CHECK(Describe(Wait(*exits)) == "exit 37");
  auto killed = space.Fork(Numbers::kNext, [] {
    return Execute({"sh", "-c", "kill -TERM $$"});
  });
  REQUIRE(killed);
  CHECK(Describe(Wait(*killed)) == "signal 15");
}

TEST_CASE("the clocks of a job's namespaces continue from the given values",
          "[space]") {
  ClockTimes now = ClockTimes::Now();
  ClockTimes saved{now.monotonic + 100h, now.boot + 7h};
  auto space = MakeSpace(saved);
  auto pid = space.Fork(Numbers::kNext, [&saved] {
    ClockTimes inside = ClockTimes::Now();
    auto passed = inside.monotonic - saved.monotonic;
    bool same = inside.boot - saved.boot - passed < 100ms &&
                passed - (inside.boot - saved.boot) < 100ms;
    return passed >= 0s && passed < kLimit && same ? 0 : 1;
  });
  REQUIRE(pid);
  CHECK(Describe(Wait(*pid)) == "exit 0");
}

TEST_CASE("destroying a job's namespaces kills all processes in them",
          "[space]") {
  pid_t child = -1;
  {
    auto space = MakeSpace();
    auto pid = space.Fork(Numbers::kNext, [] {
      return Execute({"sh", "-c", "sleep 1000 & sleep 1000"});
    });
    REQUIRE(pid);
    REQUIRE(test::Eventually(
        [&] { return test::ChildrenOf(Raw(*pid)).size() == 2; }, kLimit));
    child = test::ChildrenOf(Raw(*pid))[0];
    CHECK(test::StateOf(child) != '-');
  }
  CHECK(test::StateOf(child) == '-');
}

TEST_CASE("a job's namespaces die with their creator", "[space]") {
  MakeSpace();
  int fds[2];
  REQUIRE(::pipe2(fds, O_CLOEXEC) == 0);
  pid_t maker = ::fork();
  if (maker == 0) {
    auto space = JobNamespaces::Make();
    auto pid = space->Fork(Numbers::kNext, [] {
      return Execute({"sleep", "1000"});
    });
    pid_t told = Raw(*pid);
    (void)!::write(fds[1], &told, sizeof told);
    for (;;) {
      ::pause();
    }
  }
  pid_t inside = -1;
  REQUIRE(::read(fds[0], &inside, sizeof inside) == sizeof inside);
  CHECK(test::StateOf(inside) != '-');
  ::kill(maker, SIGKILL);
  ::waitpid(maker, nullptr, 0);
  CHECK(test::Eventually(
      [&] {
        char state = test::StateOf(inside);
        return state == '-' || state == 'Z';
      },
      kLimit));
  ::close(fds[0]);
  ::close(fds[1]);
}

TEST_CASE("a helper process does not use up the job's pids", "[space]") {
  auto space = MakeSpace();
  CHECK(Inside(space, "echo $$") == "2\n");
  auto apart = std::stoi(Inside(space, "echo $$", Numbers::kApart));
  CHECK(apart > 1000);
  // The numbers go on there for what it forks, and then where they were.
  auto pid = space.Fork(Numbers::kApart, [] {
    pid_t child = ::fork();
    if (child == 0) {
      ::_exit(0);
    }
    ::waitpid(child, nullptr, 0);
    return child == ::getpid() + 1 ? 0 : 1;
  });
  REQUIRE(pid);
  CHECK(Describe(Wait(*pid)) == "exit 0");
  CHECK(Inside(space, "echo $$") == "3\n");
}

TEST_CASE("a process inside the namespaces can fork a helper too", "[space]") {
  auto space = MakeSpace();
  auto pid = space.Fork(Numbers::kNext, [] {
    auto apart = ForkInto(HostPid{1}, Numbers::kApart,
                          [] { return ::getpid() > 1000 ? 5 : 1; });
    int status = 0;
    if (!apart || ::waitpid(Raw(*apart), &status, 0) != Raw(*apart)) {
      return 99;
    }
    return WEXITSTATUS(status);
  });
  REQUIRE(pid);
  CHECK(Describe(Wait(*pid)) == "exit 5");
}

TEST_CASE("criu dumps a job and restores it in new namespaces", "[space]") {
  auto criu = FindCriu();
  if (!criu) {
    test::SkipTest(criu.error().message);
  }
  test::TemporaryDirectory directory;
  const std::string images = directory.path() + "/images";
  const std::string out = directory.path() + "/out";
  std::filesystem::create_directory(images);
  auto run_criu = [&](JobNamespaces& space, std::vector<std::string> command) {
    command.insert(command.begin(), criu->path);
    command.insert(command.end(),
                   {"-D", images, "--unprivileged", "-o", "criu.log", "-v2"});
    auto pid = space.Fork(Numbers::kApart, [&] { return Execute(command); });
    REQUIRE(pid);
    std::string status = Describe(Wait(*pid));
    INFO(test::ReadAllOf(images + "/criu.log"));
    CHECK(status == "exit 0");
  };
  ClockTimes saved{};
  {
    auto space = MakeSpace();
    // Number 2 is the supervisor's.
    auto parent = space.Fork(Numbers::kNext, [&] {
      if (::fork() == 0) {
        ::setsid();
        int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
        int file = ::open(out.c_str(),
                          O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        ::dup2(null, 0);
        ::dup2(file, 1);
        ::dup2(file, 2);
        ::close_range(3, ~0U, 0);
        ::_exit(Execute({"sh", "-c", "echo $$; sleep 1000; echo $$ again"}));
      }
      for (;;) {
        ::pause();
      }
      return 0;
    });
    REQUIRE(parent);
    REQUIRE(test::Eventually([&] { return test::ReadAllOf(out) == "3\n"; },
                             kLimit));
    run_criu(space, {"dump", "-t", "3", "--leave-stopped"});
    saved = ClockTimes::Now();
  }
  auto space = MakeSpace(saved);
  run_criu(space, {"restore", "--restore-detached"});
  // The shell's child ends, and the shell goes on with its number.
  CHECK(Inside(space, "kill -CONT 4 3; kill -TERM 4") == "");
  CHECK(test::Eventually(
      [&] { return test::ReadAllOf(out).ends_with("\n3 again\n"); }, kLimit));
}

}  // namespace
}  // namespace ssi::checkpoint
