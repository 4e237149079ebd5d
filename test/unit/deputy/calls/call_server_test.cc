// Tests how forwarded calls are queued, executed and cancelled.
#include "deputy/calls/call_server.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

#include <cerrno>

#include "unit/deputy/calls/home_rig.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;
using test::Home;
using test::kProgramBuffer;
using test::RequestFor;

// Which the stand-in makes as it is, and which has no buffers.
std::vector<std::byte> Plain(std::uint64_t number = 7) {
  return RequestFor(SYS_flock, {number, 0});
}

bool IsProtocol(const Status& status) {
  return !status && status.error().code == ErrorCode::kProtocol;
}

TEST_CASE("calls and state changes are executed in order", "[call_server]") {
  Home home;
  home.TellMask(0, SignalBit(SIGUSR1), false);
  ssi::Change action;
  action.kind = Change::Kind::kAction;
  action.signal = SIGUSR2;
  action.action.handler = 0x1000;
  home.Change(0, action, false);
  REQUIRE(home.calls.OnCall(5, false, Plain()));  // its bytes are gone at once
  CHECK(home.calls.HasCall(5));
  CHECK_FALSE(home.calls.InAgent());
  CHECK(home.thread.Call().number == SYS_rt_sigprocmask);
  home.Make(0);
  CHECK(home.thread.Call().number == SYS_rt_sigaction);
  home.Make(0);
  CHECK(home.calls.InAgent());
  CHECK(home.thread.Call().number == SYS_flock);
  CHECK(home.thread.Call().args[0] == 7);
  CHECK(home.said.empty());
  home.Make(3);
  CHECK(home.Next().result == 3);
  CHECK(home.said.empty());
  CHECK_FALSE(home.calls.Busy());
  CHECK(home.calls.counts() == std::map<int, std::uint64_t>{{SYS_flock, 1}});
}

TEST_CASE("a cancelled call is not executed", "[call_server]") {
  Home home;
  SECTION("before the agent has it") {
    home.TellMask(0, 0, false);
    REQUIRE(home.calls.OnCall(5, false, Plain()));
    home.home_signals.OnCancel(5);
    home.Run();
    home.Make(0);  // the mask
  }
  SECTION("before the agent has begun it") {
    REQUIRE(home.calls.OnCall(5, false, Plain()));
    home.home_signals.OnCancel(5);
    home.Run();
  }
  CHECK(home.Next().result == kRestartNoIntr);
  CHECK(home.said.empty());
  CHECK(home.calls.counts().empty());
  CHECK_FALSE(home.calls.Busy());
}

TEST_CASE("a call that waits is interrupted", "[call_server]") {
  Home home;
  REQUIRE(home.calls.OnCall(5, false, Plain()));
  home.thread.Begin(kRestartSys);
  home.home_signals.OnCancel(4);  // an old one
  home.Run();
  CHECK(home.thread.InCall());
  home.home_signals.OnCancel(5);
  home.Run();
  CHECK(home.Next().result == kRestartSys);
}

TEST_CASE("a cancel that comes too late finds the result on its way",
          "[call_server]") {
  Home home;
  REQUIRE(home.calls.OnCall(5, false, Plain()));
  home.thread.Begin();
  home.thread.Return(0);
  home.home_signals.OnCancel(5);
  home.Run();
  home.home_signals.OnCancel(5);
  home.Run();
  CHECK(home.Next().result == 0);
  CHECK(home.said.empty());
  // Nor does it end the next one.
  REQUIRE(home.calls.OnCall(6, false, Plain()));
  home.thread.Begin();
  home.Run();
  CHECK(home.thread.InCall());
}

TEST_CASE("a call is deferred while the process is held", "[call_server]") {
  Home home;
  home.calls.Hold();
  REQUIRE(home.calls.OnCall(5, false, Plain()));
  CHECK(home.thread.Idle());
  SECTION("until it is taken back") {
    home.home_signals.OnCancel(5);
    CHECK(home.Next().result == kRestartNoIntr);
    home.calls.Release();
    CHECK(home.thread.Idle());
  }
  SECTION("or until the process stays away") {
    home.calls.Release();
    home.Make(0);
    CHECK(home.Next().result == 0);
  }
  CHECK(home.said.empty());
}

TEST_CASE("while the process is held an answer waits", "[call_server]") {
  Home home;
  supervisor::FakeMemory memory;
  memory.Map(kProgramBuffer, 8);
  REQUIRE(home.calls.OnCall(
      5, false, RequestFor(SYS_read, {999, kProgramBuffer, 8}, memory)));
  home.calls.Hold();
  std::memcpy(home.thread.window().data().data(), "answered", 8);
  home.Make(8);
  CHECK(home.said.empty());
  // The window is used again meanwhile.
  home.TellMask(0, ~std::uint64_t{0}, false);
  home.Make(0);
  SECTION("until the call is taken back") {
    home.home_signals.OnCancel(5);
  }
  SECTION("or until the process stays away") {
    home.calls.Release();
  }
  auto reply = home.Next();
  CHECK(reply.id == 5);
  CHECK(reply.result == 8);
  REQUIRE(reply.data.size() == 8);
  CHECK(std::memcmp(reply.data.data(), "answered", 8) == 0);
  home.calls.Release();
  CHECK(home.said.empty());
}

TEST_CASE("the continuation of a call executes while the process is held",
          "[call_server]") {
  Home home;
  REQUIRE(home.calls.OnCall(5, false, Plain()));
  home.calls.Hold();
  home.Make(0);
  home.home_signals.OnCancel(5);
  CHECK(home.Next().id == 5);
  REQUIRE(home.calls.OnCall(6, true, Plain()));
  home.Make(0);
  CHECK(home.Next().id == 6);
}

TEST_CASE("an awaited mask change is deferred while the process is held",
          "[call_server]") {
  Home home;
  home.TellMask(5, 0, true);
  CHECK(home.calls.SettingMask());
  home.Make(0);
  CHECK(home.Next().id == 5);
  CHECK(home.masks_set == 1);
  CHECK_FALSE(home.calls.SettingMask());
  home.calls.Hold();
  home.TellMask(6, 0, true);
  CHECK(home.thread.Idle());
  home.home_signals.OnCancel(6);
  auto later = home.Next();
  CHECK(later.id == 6);
  CHECK(later.result == kRestartNoIntr);
}

TEST_CASE("a temporary mask applies only while its call executes",
          "[call_server]") {
  Home home;
  supervisor::FakeMemory memory;
  memory.Map(kProgramBuffer, 64);
  memory.PutValue(kProgramBuffer + 32, SignalBit(SIGUSR1) | SignalBit(SIGKILL));
  REQUIRE(home.calls.OnCall(
      5, false,
      RequestFor(SYS_ppoll, {kProgramBuffer, 1, 0, kProgramBuffer + 32, 8},
                 memory)));
  CHECK(home.calls.TemporaryMask() == SignalBit(SIGUSR1));
  home.Make(0);
  CHECK_FALSE(home.calls.TemporaryMask());
  home.TellMask(0, 0, false);
  REQUIRE(home.calls.OnCall(6, false, Plain()));
  CHECK_FALSE(home.calls.TemporaryMask());  // it waits behind what was told
}

TEST_CASE("a spuriously interrupted call keeps its remaining time",
          "[call_server]") {
  Home home;
  supervisor::FakeMemory memory;
  memory.Map(kProgramBuffer, 64);
  REQUIRE(home.calls.OnCall(
      5, false,
      RequestFor(SYS_epoll_wait, {999, kProgramBuffer, 1, 1000}, memory)));
  home.thread.Begin(-EINTR);  // as a mere stop leaves it
  home.clock.now += 300ms;
  home.thread.Send(test::InfoOf(SIGCHLD));  // ignored
  home.Run();
  CHECK(home.thread.InCall());
  CHECK(home.said.empty());
  CHECK(home.thread.Call().args[3] == 700);
  home.clock.now += 200ms;
  home.thread.Send(test::InfoOf(SIGCHLD));
  home.Run();
  CHECK(home.thread.Call().args[3] == 500);
}

TEST_CASE("the stand-in finishes a call that was interrupted when it left",
          "[call_server]") {
  Home home;
  std::array<pollfd, 1> polled{pollfd{3, POLLIN, POLLIN}};
  home.calls.SetRestartBuffer(
      MemoryRun{reinterpret_cast<std::uint64_t>(polled.data()), sizeof polled});
  supervisor::RequestHead head;
  head.nr = SYS_restart_syscall;
  REQUIRE(home.calls.OnCall(5, false, head.Wire()));
  SECTION("with the clock of its end, and what it has found") {
    home.Make(1);
    auto reply = home.Next();
    CHECK(reply.result == 1);
    ClockFloor end;
    REQUIRE(reply.data.size() == sizeof end + sizeof polled);
    std::memcpy(&end, reply.data.data(), sizeof end);
    CHECK(end.monotonic == home.clock.now);
    CHECK(std::memcmp(reply.data.data() + sizeof end, polled.data(),
                      sizeof polled) == 0);
  }
  SECTION("or has not begun, and still knows the rest") {
    home.home_signals.OnCancel(5);
    home.Run();
    CHECK(home.Next().result == kRestartBlock);
  }
}

TEST_CASE("a thread-directed signal is announced before it can arrive",
          "[call_server]") {
  Home home;
  supervisor::FakeMemory memory;
  memory.Map(kProgramBuffer, sizeof(siginfo_t));
  memory.PutValue(kProgramBuffer, test::InfoOf(SIGUSR1));
  REQUIRE(
      home.calls.OnCall(5, false,
                        RequestFor(SYS_rt_tgsigqueueinfo,
                                   {12, 13, SIGUSR1, kProgramBuffer}, memory)));
  using Change = std::vector<std::pair<int, bool>>;
  CHECK(home.to_threads == Change{{SIGUSR1, true}});
  std::int64_t result = GENERATE(0, -EAGAIN);
  home.Make(result);
  CHECK(home.to_threads == (result == 0
                                ? Change{{SIGUSR1, true}}
                                : Change{{SIGUSR1, true}, {SIGUSR1, false}}));
}

TEST_CASE("invalid requests from a remote are refused and not executed",
          "[call_server]") {
  Home home;
  CHECK(IsProtocol(home.calls.OnChange(0, false, {})));
  ssi::Change change;
  auto bytes = std::as_bytes(std::span(&change, 1));
  CHECK(IsProtocol(home.calls.OnChange(0, false, bytes)));
  change.kind = Change::Kind::kAction;
  change.signal = GENERATE(0, -1, 65);
  CHECK(IsProtocol(home.calls.OnChange(0, false, bytes)));
  // Not a call, and one that is never forwarded.
  REQUIRE(home.calls.OnCall(5, false, std::vector<std::byte>(9)));
  CHECK(home.Next().result == -EINVAL);
  auto request = Plain();
  std::uint32_t nr = SYS_execve;
  std::memcpy(request.data(), &nr, sizeof nr);
  REQUIRE(home.calls.OnCall(6, false, request));
  CHECK(home.Next().result == -EINVAL);
  CHECK(home.thread.Idle());
  // A second call of a thread that waits for its first.
  REQUIRE(home.calls.OnCall(7, false, Plain()));
  CHECK(IsProtocol(home.calls.OnCall(8, false, Plain())));
}

}  // namespace
}  // namespace ssi
