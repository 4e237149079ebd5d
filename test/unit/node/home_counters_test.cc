// What is inferred from the counters of /proc.
#include "node/balancing/home_counters.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("children's page faults reveal children that were never sampled") {
  HomeCounters before;
  before.pids = 1000;
  HomeCounters now;
  now.pids = 1004;
  now.transfers = 500;
  CHECK(Since(before, now, 1s, 0).children == 0);
  CHECK(Since(before, now, 1s, 0).transfers == 500);
  now.child_faults = 250;  // three small ones
  CHECK(Since(before, now, 1s, 0).children == 3);
  // Reads and writes are counted for the parent when a child ends.
  CHECK(Since(before, now, 1s, 0).transfers == 0);
  now.child_faults = 50'000;  // large ones: no more than there were numbers
  CHECK(Since(before, now, 1s, 0).children == 4);
  CHECK(Since(before, now, 1s, 7).children == 7);
  now.pids = 300;  // they have begun anew
  CHECK(Since(before, now, 1s, 0).children == 500);
}

TEST_CASE("reads from shared directories do not keep a process at home") {
  const test::TemporaryDirectory directory;
  const pid_t self = ::getpid();
  CHECK(HomeCounters::Read(self, {directory.path()}).shared == 0);
  const auto file =
      Open(directory.path() + "/file", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  REQUIRE(file);
  const double part = HomeCounters::Read(self, {directory.path()}).shared;
  CHECK(part > 0);
  CHECK(part <= 1);
  CHECK(HomeCounters::Read(self).shared == 0);
  HomeCounters now;
  now.transfers = 1000;
  now.shared = 0.75;
  CHECK(Since(HomeCounters(), now, 1s, 0).transfers == 250);
}

TEST_CASE("this process is seen to read, to wait and to start children") {
  HomeCounters before = HomeCounters::Read(::getpid());
  CHECK(before.faults > 0);
  CHECK(before.pids > 0);
  for (int i = 0; i < 3; ++i) {
    pid_t child = ::fork();
    if (child == 0) {
      ::_exit(0);
    }
    REQUIRE(::waitpid(child, nullptr, 0) == child);
  }
  auto did = Since(before, HomeCounters::Read(::getpid()), 1s, 0);
  CHECK(did.children >= 1);
  CHECK(did.children <= 1000);
  before = HomeCounters::Read(::getpid());
  int pipe[2];
  REQUIRE(::pipe2(pipe, O_CLOEXEC) == 0);
  for (int i = 0; i < 100; ++i) {
    char byte = 'x';
    REQUIRE(::write(pipe[1], &byte, 1) == 1);
    REQUIRE(::read(pipe[0], &byte, 1) == 1);
  }
  ::close(pipe[0]);
  ::close(pipe[1]);
  did = Since(before, HomeCounters::Read(::getpid()), 1s, 0);
  CHECK(did.transfers >= 200);
  CHECK(did.bytes >= 200);
  CHECK(HomeCounters::Read(-1).faults == 0);
}

}  // namespace
}  // namespace ssi
