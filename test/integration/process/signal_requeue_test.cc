#include "process/tracing/signal_requeue.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <array>
#include <cstddef>

#include <catch2/catch.hpp>

#include "process/signals/signal_queues.h"
#include "process/time/leave_vdso.h"
#include "support/traced_child.h"

namespace ssi {
namespace {

// Tests redelivery of a SIGSTOP that had to be suppressed.
class Stopped : public test::TracedChild {
 public:
  Stopped() : TracedChild(sigset_t{}) {
    REQUIRE(tracee().SetSignalMask(kAllSignals));
    Send(SIGSTOP);
    REQUIRE(tracee().Continue());
    Next(Stop::Kind::kSignal);
  }
  void Send(int signal) const { ::kill(Raw(pid()), signal); }
  [[nodiscard]] bool IsPending(int signal) const {
    auto queues = ReadSignalQueues(pid());
    REQUIRE(queues);
    return queues->IsPending(signal);
  }
  // Goes on with `signal`: whether it is stopped then, or gets its SIGCONT.
  [[nodiscard]] bool StopsBy(int signal) const {
    REQUIRE(tracee().SetSignalMask(0));
    for (;;) {
      REQUIRE(tracee().Continue(signal));
      auto stop = tracee().Wait();
      REQUIRE(stop);
      if (stop->kind == Stop::Kind::kGroupStop || stop->value == SIGCONT) {
        return stop->kind == Stop::Kind::kGroupStop;
      }
      signal = 0;
    }
  }
};

TEST_CASE("a suppressed stop is delivered again") {
  Stopped child;
  SECTION("in a delivery stop") {
    auto signal = RedeliverSigstop(child.tracee());
    REQUIRE(signal);
    CHECK(child.StopsBy(*signal));
  }
  SECTION("through the queue") {
    StopAgain(child.pid());
    CHECK(child.IsPending(SIGSTOP));
  }
}

TEST_CASE("a process that was continued meanwhile is not stopped again") {
  Stopped child;
  SECTION("continued before") {
    child.Send(SIGCONT);
    StopAgain(child.pid());
    CHECK(child.IsPending(SIGCONT));
    auto signal = RedeliverSigstop(child.tracee());
    REQUIRE(signal);
    CHECK(*signal == 0);
    CHECK_FALSE(child.StopsBy(*signal));
  }
  SECTION("continued before the stop acts") {
    auto signal = RedeliverSigstop(child.tracee());
    REQUIRE(signal);
    CHECK(*signal == SIGSTOP);
    child.Send(SIGCONT);
    CHECK_FALSE(child.StopsBy(*signal));
  }
}

// A process to which a SIGTRAP was sent that it blocks, or that ignores it.
class WithTrap : public test::TracedChild {
 public:
  enum class Does { kBlocks, kIgnores };
  explicit WithTrap(Does does, void (*turn)() = Wait)
      : TracedChild(MaskOf(does), turn) {
    (void)::signal(SIGTRAP, SIG_DFL);
    REQUIRE(tracee().SetOptions(PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD));
    if (does == Does::kBlocks) {
      Send();
    }
  }
  void Send() const { ::syscall(SYS_tgkill, Raw(pid()), Raw(pid()), SIGTRAP); }
  [[nodiscard]] SignalQueues Queues() const {
    auto queues = ReadSignalQueues(pid());
    REQUIRE(queues);
    return *queues;
  }

 private:
  // Also what it ignores from its first instruction on.
  static sigset_t MaskOf(Does does) {
    sigset_t mask;
    sigemptyset(&mask);
    if (does == Does::kBlocks) {
      sigaddset(&mask, SIGTRAP);
    } else {
      (void)::signal(SIGTRAP, SIG_IGN);
    }
    return mask;
  }
};

void MakeCalls(const Injector& made) {
  Injector injector = made;
  for (int i = 0; i < 3; ++i) {
    auto number = injector.Call(SYS_getppid, {});
    REQUIRE(number);
    CHECK(*number == ::getpid());
  }
  REQUIRE(injector.End());
}

TEST_CASE("injected calls leave a SIGTRAP of the program alone") {
  SECTION("one that waits") {
    WithTrap child(WithTrap::Does::kBlocks);
    MakeCalls(child.Inject());
    CHECK(child.Queues().IsPending(SIGTRAP));
    CHECK(child.Queues().blocked == SignalBit(SIGTRAP));
  }
  SECTION("one that comes in between") {
    WithTrap child(WithTrap::Does::kBlocks);
    REQUIRE(child.tracee().SetSignalMask(0));
    REQUIRE(child.tracee().Continue());
    child.Next(Stop::Kind::kSignal);  // is taken from it here
    REQUIRE(child.tracee().SetSignalMask(SignalBit(SIGTRAP)));
    CHECK_FALSE(child.Queues().IsPending(SIGTRAP));
    Injector injector = child.Inject();
    child.Send();
    MakeCalls(injector);
    CHECK(child.Queues().IsPending(SIGTRAP));
  }
  SECTION("one that is ignored") {
    WithTrap child(WithTrap::Does::kIgnores);
    MakeCalls(child.Inject());
    CHECK(child.Queues().Ignores(SIGTRAP));
  }
}

TEST_CASE("a thread that is parked keeps a SIGTRAP that waits") {
  WithTrap child(WithTrap::Does::kBlocks);
  REQUIRE(child.tracee().SetSignalMask(kAllSignals));
  REQUIRE(child.tracee().Interrupt());
  REQUIRE(child.tracee().Continue());
  child.Next(Stop::Kind::kInterrupted);
  CHECK(child.Queues().IsPending(SIGTRAP));
}

TEST_CASE("single steps leave a SIGTRAP that waits alone") {
  WithTrap child(WithTrap::Does::kBlocks, WithTrap::Compute);
  int steps = 0;
  // In a loop it is asked of return addresses, too, to which none ever comes.
  REQUIRE(StepWhile(child.tracee(), [&](RemoteAddr address) {
    auto registers = child.tracee().GetRegisters();
    REQUIRE(registers);
    return address != registers->ip() || ++steps <= 4;
  }));
  CHECK(steps > 4);
  CHECK(child.Queues().IsPending(SIGTRAP));
  CHECK(child.Queues().blocked == SignalBit(SIGTRAP));
}

// Until there is a tracer, the call fails.
void EndPastFilter() {
  static const bool filtered = [] {
    std::array<sock_filter, 4> steps = {
        {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_exit_group, 0, 1),
         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRACE),
         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
    const sock_fprog program{steps.size(), steps.data()};
    return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) == 0;
  }();
  ::syscall(SYS_exit_group, filtered ? 0 : 1);
}

TEST_CASE("single steps make no call that a filter stops") {
  const test::TracedChild child(sigset_t{}, EndPastFilter);
  const Tracee tracee = child.tracee();
  REQUIRE(tracee.SetOptions(PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP));
  auto has_code = [&tracee](RemoteAddr /*address*/) {
    return Raw(tracee.GetRegisters().value().ip()) != 0;
  };
  REQUIRE(StepWhile(tracee, has_code));
  CHECK_FALSE(has_code({}));
}

void ReadClock() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
}

TEST_CASE("a program stepped out of the vdso still ignores SIGTRAP") {
  WithTrap child(WithTrap::Does::kIgnores, ReadClock);
  const Tracee& tracee = child.tracee();
  auto vmas = child.Vmas();
  auto in_vdso = [&] {
    auto registers = tracee.GetRegisters();
    REQUIRE(registers);
    const Vma* vma = FindVma(vmas, Raw(registers->ip()));
    return vma != nullptr && vma->kind == Vma::Kind::kVdso;
  };
  constexpr int kMostTries = 10'000;
  for (int i = 0; i < kMostTries && !in_vdso(); ++i) {
    REQUIRE(tracee.Continue());
    REQUIRE(tracee.Interrupt());
    child.Next(Stop::Kind::kInterrupted);
  }
  REQUIRE(in_vdso());
  REQUIRE(LeaveVdso(tracee, vmas));
  CHECK_FALSE(in_vdso());
  CHECK(child.Queues().Ignores(SIGTRAP));
}

}  // namespace
}  // namespace ssi
