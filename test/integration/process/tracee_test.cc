#include "process/tracing/tracee.h"

#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <thread>

#include <catch2/catch.hpp>

#include "base/loop.h"
#include "support/traced_child.h"

namespace ssi {
namespace {

// Starts a thread once the tracer has sent SIGUSR1, which must be blocked.
void StartThreadOnSignal() {
  sigset_t start;
  sigemptyset(&start);
  sigaddset(&start, SIGUSR1);
  if (::sigwaitinfo(&start, nullptr) == SIGUSR1) {
    std::thread(test::TracedChild::Wait).join();
  }
}

TEST_CASE("a wait for the leader of a killed process with threads ends") {
  const sigset_t before = BlockSignals({SIGCHLD});  // as in a supervisor
  sigset_t all;
  sigfillset(&all);
  const test::TracedChild child(all, StartThreadOnSignal);
  REQUIRE(child.tracee().SetOptions(PTRACE_O_EXITKILL | PTRACE_O_TRACECLONE));
  ::kill(Raw(child.pid()), SIGUSR1);
  REQUIRE(child.tracee().Continue());
  child.Next(Stop::Kind::kClone);
  const auto thread = child.tracee().GetEventMessage();
  REQUIRE(thread);
  REQUIRE(child.tracee().Continue());

  ::kill(Raw(child.pid()), SIGKILL);
  const auto stop = child.tracee().Wait();

  ::waitpid(static_cast<pid_t>(*thread), nullptr, __WALL);
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  REQUIRE_FALSE(stop);
  CHECK(stop.error().code == ErrorCode::kGone);
}

}  // namespace
}  // namespace ssi
