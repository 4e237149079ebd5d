// Tests that stopping a process for a checkpoint does not prolong its timed
// waits.
#include "checkpoint/processes/timed_waits.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <functional>

#include <catch2/catch.hpp>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "process/procfs/thread_call.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 2000ms;
constexpr auto kStoppedAfter = 1200ms;

// What a call gave, and how long it lasted.
struct Waited {
  long result = 0;
  int error = 0;
  Nanos lasted{};
};

// Makes `call` in a process that is stopped once in the middle of it. `then`
// happens when it goes on, and `signal` comes while it stands still.
Waited WaitStopped(const std::function<long()>& call,
                   const std::function<void()>& then = nullptr,
                   int signal = 0) {
  std::array<int, 2> pipe{};
  REQUIRE(::pipe2(pipe.data(), O_CLOEXEC) == 0);
  const UniqueFd out(pipe[0]);
  const UniqueFd in(pipe[1]);
  const Nanos begin = SystemClock().Monotonic();
  const pid_t pid = ::fork();
  if (pid == 0) {
    Waited waited;
    waited.result = call();
    waited.error = errno;
    waited.lasted = SystemClock().Monotonic() - begin;
    (void)WriteAll(in.get(), &waited, sizeof waited);
    ::_exit(0);
  }
  REQUIRE(test::Eventually(
      [&] { return SystemClock().Monotonic() - begin > kStoppedAfter; }, 10s));
  const std::array processes{HostPid{pid}};
  Manifest manifest;
  MarkWaits(processes, manifest);
  ::kill(pid, SIGSTOP);
  int status = 0;
  REQUIRE(::waitpid(pid, &status, WUNTRACED) == pid);
  REQUIRE(WIFSTOPPED(status));
  CHECK(FindWaits(processes, {}, SystemClock().Monotonic(), manifest));
  ::kill(pid, signal);
  CHECK(RenewWaits(manifest, SystemClock().Monotonic()));
  ::kill(pid, SIGCONT);
  if (then) {
    then();
  }
  Waited waited;
  CHECK(ReadAll(out.get(), &waited, sizeof waited));
  ::waitpid(pid, nullptr, 0);
  return waited;
}

void CheckTime(const Waited& waited) {
  INFO(InSeconds(waited.lasted)
       << " s, result " << waited.result << ", errno " << waited.error);
  CHECK(waited.lasted >= kLimit - 1ms);
  // Else it would have begun again.
  CHECK(waited.lasted < kLimit + kStoppedAfter);
}

TEST_CASE("a wait that expires during a second stop does not start over") {
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::_exit(::poll(nullptr, 0, 60'000));
  }
  const std::array processes{HostPid{pid}};
  const auto stop_in = [&](std::uint64_t nr, const Manifest& before,
                           Nanos delay) {
    CHECK(test::Eventually(
        [&] {
          const auto call = ReadThreadCall(HostPid{pid});
          return call && call->number == nr;
        },
        10s));
    Manifest manifest;
    MarkWaits(processes, manifest);
    ::kill(pid, SIGSTOP);
    ::waitpid(pid, nullptr, WUNTRACED);
    const Nanos now = SystemClock().Monotonic() + delay;
    CHECK(FindWaits(processes, before, now, manifest));
    CHECK(RenewWaits(manifest, now));
    ::kill(pid, SIGCONT);
    return manifest;
  };
  const Manifest first = stop_in(SYS_poll, {}, 0s);
  const Manifest second = stop_in(SYS_restart_syscall, first, 61s);
  ::kill(pid, SIGKILL);
  ::waitpid(pid, nullptr, 0);
  REQUIRE(first.waits_size() == 1);
  REQUIRE(second.waits_size() == 1);
  CHECK(second.waits(0).until() == first.waits(0).until());
}

TEST_CASE("a wait that was stopped ends at its time") {
  constexpr int kMillis = std::chrono::milliseconds(kLimit).count();
  constexpr timespec kTime{kMillis / 1000, 0};
  SECTION("poll") {
    const Waited waited =
        WaitStopped([&] { return ::poll(nullptr, 0, kMillis); });
    CheckTime(waited);
    CHECK(waited.result == 0);
  }
  SECTION("select") {
    const Waited waited = WaitStopped([&] {
      timeval time{kMillis / 1000, 0};
      return ::select(0, nullptr, nullptr, nullptr, &time);
    });
    CheckTime(waited);
    CHECK(waited.result == 0);
  }
  SECTION("nanosleep") {
    const Waited waited =
        WaitStopped([&] { return ::syscall(SYS_nanosleep, &kTime, nullptr); });
    CheckTime(waited);
    CHECK(waited.result == 0);
  }
  SECTION("futex") {
    const Waited waited = WaitStopped([&] {
      int word = 0;
      return ::syscall(SYS_futex, &word, FUTEX_WAIT, 0, &kTime, nullptr, 0);
    });
    CheckTime(waited);
    CHECK(waited.error == ETIMEDOUT);
  }
  SECTION("epoll_wait") {
    const Waited waited = WaitStopped([&] {
      epoll_event event{};
      return ::epoll_wait(::epoll_create1(EPOLL_CLOEXEC), &event, 1, kMillis);
    });
    CheckTime(waited);
    CHECK(waited.result == 0);
  }
}

TEST_CASE("a wait for events resumes after a stop") {
  std::array<int, 2> pipe{};
  REQUIRE(::pipe2(pipe.data(), O_CLOEXEC) == 0);
  const UniqueFd out(pipe[0]);
  const UniqueFd in(pipe[1]);
  const Waited waited = WaitStopped(
      [&] {
        const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
        epoll_event event{EPOLLIN, {}};
        ::epoll_ctl(epoll, EPOLL_CTL_ADD, out.get(), &event);
        return ::epoll_wait(epoll, &event, 1, -1);
      },
      [&] { (void)!::write(in.get(), "x", 1); });
  CHECK(waited.result == 1);
}

TEST_CASE("a signal with a handler ends a wait for events") {
  const Waited waited = WaitStopped(
      [] {
        (void)::signal(SIGUSR1, [](int /*signal*/) {});
        epoll_event event{};
        return ::epoll_wait(::epoll_create1(EPOLL_CLOEXEC), &event, 1, -1);
      },
      nullptr, SIGUSR1);
  CHECK(waited.result == -1);
  CHECK(waited.error == EINTR);
}

}  // namespace
}  // namespace ssi::checkpoint
