#include "node/adopting/process_origin.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::test {
namespace {

// As a login node has it. The parent stays root's, and so is hidden.
bool BecomeUserUnderHidepid() {
  constexpr uid_t kNobody = 65534;
  return ::unshare(CLONE_NEWNS) == 0 &&
         ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
         ::mount("proc", "/proc", "proc", 0, "hidepid=2,gid=1") == 0 &&
         ::setresuid(kNobody, kNobody, kNobody) == 0 &&
         ::prctl(PR_SET_DUMPABLE, 1) == 0;
}

TEST_CASE("a process whose ancestors are hidden belongs to its owner") {
  if (::geteuid() != 0) {
    SkipTest("needs root to mount /proc");
  }
  const pid_t child = ::fork();
  if (child == 0) {
    if (!BecomeUserUnderHidepid() || StateOf(::getppid()) != '-') {
      ::_exit(2);
    }
    ::_exit(ClassifyProcess(::getpid()).kind == ProcessOrigin::Kind::kOwner
                ? 0
                : 1);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(Describe(status) == "exit 0");
  CHECK(ClassifyProcess(child).kind ==
        ProcessOrigin::Kind::kSsi);  // it has ended
}

}  // namespace
}  // namespace ssi::test
