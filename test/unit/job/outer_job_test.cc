// How a program learns that it may be in a job.
#include "job/startup/outer_job.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <string>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

// What a child of a process finds when that has just executed `program`, and
// has not run its first instruction.
bool IsBelowWhenItBegins(const std::string& program) {
  std::array<int, 2> begun{};
  std::array<int, 2> found{};
  REQUIRE(::pipe2(begun.data(), O_CLOEXEC) == 0);
  REQUIRE(::pipe2(found.data(), O_CLOEXEC) == 0);
  const pid_t parent = ::fork();
  if (parent == 0) {
    if (::fork() == 0) {
      char byte = 0;
      (void)!::read(begun[0], &byte, 1);
      byte = IsBelowSupervisor() ? 'y' : 'n';
      (void)!::write(found[1], &byte, 1);
      ::_exit(0);
    }
    (void)::ptrace(PTRACE_TRACEME, 0, nullptr, nullptr);
    ::execl(program.c_str(), program.c_str(), nullptr);
    ::_exit(1);
  }
  int status = 0;
  REQUIRE(::waitpid(parent, &status, 0) == parent);
  CHECK(WIFSTOPPED(status));
  char answer = 0;
  REQUIRE(::write(begun[1], &answer, 1) == 1);
  REQUIRE(::read(found[0], &answer, 1) == 1);
  ::kill(parent, SIGKILL);
  ::waitpid(parent, nullptr, 0);
  for (int fd : {begun[0], begun[1], found[0], found[1]}) {
    ::close(fd);
  }
  return answer == 'y';
}

// Else an ssirun inside a job would begin another one, whenever the supervisor
// has only just learned that it is asked something.
TEST_CASE("a supervisor is known before it has its name") {
  CHECK(IsBelowWhenItBegins(std::string(SSI_BIN_DIR) + "/ssi-job"));
  CHECK_FALSE(IsBelowWhenItBegins("/bin/true"));
}

}  // namespace
}  // namespace ssi
