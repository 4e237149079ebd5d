#include "deputy/calls/child_usage.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/times.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using std::chrono::seconds;

constexpr HostPid kParent{1000};
constexpr HostPid kChild{1001};
constexpr HostPid kGrandchild{1002};

// A call with one buffer, for the argument `arg`.
template <typename T>
T Ask(ChildUsage& usage, HostPid parent, int number, std::uint8_t arg,
      std::uint64_t first, std::int64_t result) {
  T answer{};
  supervisor::LaidOutCall call;
  call.nr = number;
  call.args[0] = first;
  call.buffer_count = 1;
  call.buffers[0].arg = arg;
  call.buffers[0].length = sizeof answer;
  usage.After(parent, call, result,
              std::as_writable_bytes(std::span(&answer, 1)));
  return answer;
}
rusage Wait(ChildUsage& usage, HostPid parent, HostPid child) {
  return Ask<rusage>(usage, parent, SYS_wait4, 3, 0, Raw(child));
}
rusage OfChildren(ChildUsage& usage, HostPid parent) {
  return Ask<rusage>(usage, parent, SYS_getrusage, 1,
                     static_cast<std::uint64_t>(RUSAGE_CHILDREN), 0);
}

TEST_CASE("a parent sees its children's remote usage", "[home_calls]") {
  ChildUsage usage;
  usage.OnEnded(kGrandchild, {seconds(1), seconds(2)});
  const rusage waited = Wait(usage, kChild, kGrandchild);
  CHECK(waited.ru_utime.tv_sec == 1);
  CHECK(waited.ru_stime.tv_sec == 2);
  CHECK(Wait(usage, kChild, kGrandchild).ru_utime.tv_sec == 0);  // only once

  // With what it had waited for itself.
  usage.OnEnded(kChild, {seconds(10), seconds(20)});
  CHECK(OfChildren(usage, kParent).ru_utime.tv_sec ==
        0);  // not before the wait
  CHECK(Wait(usage, kParent, kChild).ru_utime.tv_sec == 11);
  CHECK(OfChildren(usage, kParent).ru_utime.tv_sec == 11);
  CHECK(OfChildren(usage, kParent).ru_stime.tv_sec == 22);
  const auto ticks = Ask<tms>(usage, kParent, SYS_times, 0, 0, 1);
  CHECK(ticks.tms_cutime == 11 * ::sysconf(_SC_CLK_TCK));
  CHECK(ticks.tms_cstime == 22 * ::sysconf(_SC_CLK_TCK));
  CHECK(ticks.tms_utime == 0);
}

TEST_CASE("waitid that leaves the child there leaves its time, too",
          "[home_calls]") {
  struct Answer {
    siginfo_t info;
    rusage used;
  };
  ChildUsage usage;
  usage.OnEnded(kChild, {seconds(5), seconds(0)});
  auto ask = [&](std::uint64_t options) {
    Answer answer{};
    answer.info.si_pid = Raw(kChild);
    supervisor::LaidOutCall call;
    call.nr = SYS_waitid;
    call.args[3] = options;
    call.buffer_count = 2;
    call.buffers[0].arg = 2;
    call.buffers[0].length = sizeof answer.info;
    call.buffers[1].arg = 4;
    call.buffers[1].length = sizeof answer.used;
    call.offsets[1] = offsetof(Answer, used);
    usage.After(kParent, call, 0,
                std::as_writable_bytes(std::span(&answer, 1)));
    return answer.used.ru_utime.tv_sec;
  };
  CHECK(ask(WEXITED | WNOWAIT) == 5);
  CHECK(OfChildren(usage, kParent).ru_utime.tv_sec == 0);
  CHECK(ask(WEXITED) == 5);
  CHECK(ask(WEXITED) == 0);
  CHECK(OfChildren(usage, kParent).ru_utime.tv_sec == 5);
}

}  // namespace
}  // namespace ssi
