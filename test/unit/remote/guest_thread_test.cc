// Tests interrupting and resuming a guest thread, with a real traced thread.
#include "remote/guest/guest_thread.h"

#include <sys/syscall.h>

#include <chrono>

#include <catch2/catch.hpp>

#include "process/capture.h"
#include "process/kernel.h"
#include "process/procfs/thread_call.h"
#include "support/child.h"
#include "support/traced_child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

// Out of its pause(2).
Registers Interrupt(const test::TracedChild& child) {
  REQUIRE(test::Eventually(
      [&] {
        auto call = ReadThreadCall(child.pid());
        return call && call->number == SYS_pause;
      },
      10s));
  REQUIRE(child.tracee().Interrupt());
  child.Next(Stop::Kind::kInterrupted);
  auto registers = child.tracee().GetRegisters();
  REQUIRE(registers);
  REQUIRE(registers->InCall());
  REQUIRE(IsRestart(registers->result()));
  return *registers;
}

// As if another program had got its CPU when it was about to make `number`: the
// kernel counts it as in no call then.
void InterruptBeforeCall(const test::TracedChild& child, std::uint64_t number) {
  auto registers = Interrupt(child);
  registers.RewindCall(number);
  REQUIRE(child.tracee().SetRegisters(registers));
}

TEST_CASE("a call stays interrupted if its thread is preempted before re-entry",
          "[guest_thread]") {
  test::TracedChild child{sigset_t{}};
  REQUIRE(child.tracee().Continue());
  auto before = Interrupt(child);
  GuestThread thread(child.tracee(), Notifications(-1),
                     GuestThread::Wait::kKillable);
  thread.DropHold(GuestThread::kHoldMove);
  InterruptBeforeCall(child, SYS_pause);
  CHECK(thread.OnStopped());
  auto after = child.tracee().GetRegisters();
  REQUIRE(after);
  CHECK(after->IsInCallWith(SYS_pause, before.args()));
  CHECK(after->result() == before.result());
  CHECK(after->ip() == before.ip());
}

TEST_CASE("a thread that waits for home's half of a call is not resumed",
          "[guest_thread]") {
  test::TracedChild child{sigset_t{}};
  GuestThread thread(child.tracee(), Notifications(-1),
                     GuestThread::Wait::kKillable);
  thread.StopsBeforeCall();
  thread.AddHold(GuestThread::kHoldOwner);
  thread.DropHold(GuestThread::kHoldOwner);
  thread.DropHold(GuestThread::kHoldMove);
  CHECK(thread.Stopped());
  thread.LeftCall();
  thread.AddHold(GuestThread::kHoldOwner);
  thread.DropHold(GuestThread::kHoldOwner);
  CHECK_FALSE(thread.Stopped());
}

TEST_CASE("a wait that is about to restart is captured as a wait",
          "[guest_thread]") {
  test::TracedChild child{sigset_t{}};
  REQUIRE(child.tracee().Continue());
  InterruptBeforeCall(child, SYS_restart_syscall);
  auto captured = CaptureThread(child.tracee(), HomePid{1});
  REQUIRE(captured);
  CHECK(captured->registers.InCall());
  CHECK(captured->registers.result() == kRestartBlock);
}

}  // namespace
}  // namespace ssi
