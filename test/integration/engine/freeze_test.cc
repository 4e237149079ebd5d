// Tests that both ways to stop a process catch threads that start meanwhile.
#include "deputy/stand_in/freeze.h"

#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>

#include <catch2/catch.hpp>

#include "checkpoint/processes/stopped_job.h"
#include "process/procfs/threads.h"
#include "process/tracing/tracee.h"
#include "support/child.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

// A child process in which each thread starts its successor and exits.
class ThreadChains {
 public:
  enum class Leader { kWaits, kExits };

  ThreadChains(int chains, Leader leader) : pid_(::fork()) {
    if (pid_ != 0) {
      return;
    }
    for (int i = 0; i < chains; ++i) {
      Step(steps_);
    }
    if (leader == Leader::kExits) {
      ::syscall(SYS_exit, 0);
    }
    for (;;) {
      ::pause();
    }
  }
  ~ThreadChains() {
    ::kill(pid_, SIGKILL);
    for (pid_t reaped = 0; reaped >= 0 && reaped != pid_;) {
      reaped = ::waitpid(-1, nullptr, __WALL);
    }
    ::munmap(steps_, sizeof *steps_);
  }
  ThreadChains(const ThreadChains&) = delete;
  ThreadChains& operator=(const ThreadChains&) = delete;

  [[nodiscard]] HostPid pid() const { return HostPid{pid_}; }
  [[nodiscard]] bool AdvancesWithin(std::chrono::milliseconds limit) const {
    const int before = *steps_;
    return Eventually([&] { return *steps_ != before; }, limit);
  }

 private:
  static void* Step(void* steps) {
    ++*static_cast<std::atomic<int>*>(steps);
    ::pthread_detach(::pthread_self());
    pthread_t next{};
    if (::pthread_create(&next, nullptr, Step, steps) != 0) {
      ::_exit(1);
    }
    return nullptr;
  }

  std::atomic<int>* steps_ = static_cast<std::atomic<int>*>(
      ::mmap(nullptr, sizeof(std::atomic<int>), PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  pid_t pid_;
};

TEST_CASE("a freeze stops threads that start during it") {
  sigset_t child_signal;
  sigemptyset(&child_signal);
  sigaddset(&child_signal, SIGCHLD);
  ::sigprocmask(SIG_BLOCK, &child_signal, nullptr);
  const ThreadChains chains(GENERATE(1, 5), ThreadChains::Leader::kWaits);
  for (int i = 0; i < 50; ++i) {
    REQUIRE(chains.AdvancesWithin(10s));
    TracedAtHome found;
    const auto frozen = Freeze(chains.pid(), found, 10s);
    INFO((frozen ? "" : frozen.error().message));
    REQUIRE(frozen);
    REQUIRE_FALSE(chains.AdvancesWithin(1ms));
    for (const FrozenThread& thread : frozen->threads) {
      REQUIRE(Tracee(thread.tid).Detach());
    }
  }
}

TEST_CASE("a process with only short-lived threads does not pass for stopped") {
  const ThreadChains chains(1, ThreadChains::Leader::kExits);
  REQUIRE(Eventually([&] { return HasExited(chains.pid()); }, 10s));
  for (int i = 0; i < 2000; ++i) {
    REQUIRE_FALSE(checkpoint::IsStoppedOrGone(chains.pid()));
  }
  const auto stopped = checkpoint::StoppedJob::Stop(chains.pid(), 10s);
  REQUIRE(stopped);
  CHECK_FALSE(chains.AdvancesWithin(1ms));
}

}  // namespace
}  // namespace ssi::test
