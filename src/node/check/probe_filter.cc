// Probes of the seccomp features that trap a guest's syscalls. Each starts a
// child with a small filter that traps getppid, and makes the call return
// kToken.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <functional>

#include "base/disabled_features.h"
#include "base/unique_fd.h"
#include "base/unix_socket.h"
#include "node/check/check.h"
#include "node/check/check_child.h"
#include "node/check/check_probes.h"
#include "node/check/probe_helper.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/tracee.h"
#include "supervisor/filter.h"
#include "supervisor/killable_wait.h"
#include "supervisor/notifications.h"

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)  // NOLINT: 5.19
#endif

namespace ssi::probes {

namespace {

constexpr std::uint32_t kTraceData = 7;

// Needs no privilege, thanks to no_new_privs. Returns the listener fd, 0, or
// -1.
int InstallFilter(std::span<const sock_filter> code, unsigned long flags) {
  sock_fprog program{static_cast<unsigned short>(code.size()),
                     const_cast<sock_filter*>(code.data())};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
    return -1;
  }
  return static_cast<int>(
      ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program));
}

int TrapGetppid(std::uint32_t action, unsigned long flags) {
  std::array code = {
      sock_filter{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
      sock_filter{BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_getppid},
      sock_filter{BPF_RET | BPF_K, 0, 0, action},
      sock_filter{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
  return InstallFilter(code, flags);
}

long Getppid() {
  return ::syscall(SYS_getppid);
}

// A child whose getppid raises a seccomp notification, which Receive() returns.
// The child exits with 0 if the call had the expected result.
struct Notified {
  Helper helper;
  UniqueFd listener;

  static Result<Notified> Make(unsigned long more_flags,
                               const std::function<bool()>& use) {
    unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | more_flags;
    SSI_ASSIGN(auto helper, Helper::Start([flags, &use](int socket) -> int {
                 UniqueFd listener(TrapGetppid(SECCOMP_RET_USER_NOTIF, flags));
                 std::int64_t error = listener.valid() ? 0 : errno;
                 std::array fds{listener.get()};
                 auto sent =
                     SendWithFds(socket, std::as_bytes(std::span(&error, 1)),
                                 std::span(fds).first(error == 0 ? 1 : 0));
                 return error == 0 && sent && use() ? 0 : 1;
               }));
    SSI_ASSIGN(auto message,
               ReceiveWithFds(helper.socket(), sizeof(std::int64_t)));
    if (message.fds.size() == 1) {
      return Notified{std::move(helper), std::move(message.fds[0])};
    }
    std::int64_t error = EPROTO;
    if (message.data.size() == sizeof error) {
      std::memcpy(&error, message.data.data(), sizeof error);
    }
    return FailErrno(static_cast<int>(error), "seccomp filter with a listener");
  }

  [[nodiscard]] Notifications notifications() const {
    return Notifications(listener.get());
  }
  [[nodiscard]] Result<Notification> Receive() const {
    pollfd ready{listener.get(), POLLIN, 0};
    while (::poll(&ready, 1, -1) > 0 && (ready.revents & POLLIN) != 0) {
      SSI_ASSIGN(auto notification, notifications().Receive());
      if (notification) {
        return *notification;
      }
      // A signal withdrew the notification before we read it; it will be
      // resent.
    }
    return Fail(ErrorCode::kUnsupported, "no notification of the call");
  }
  Result<Probed> Finish() {
    SSI_ASSIGN(int code, helper.ExitCode());
    if (code != 0) {
      return Fail(ErrorCode::kUnsupported,
                  "the call returned the wrong result");
    }
    return Probed{};
  }
};

std::atomic<bool> signal_seen{false};  // NOLINT: for a signal handler

void SeeSignals(int signal, int flags) {
  struct sigaction action {};
  action.sa_handler = [](int) {
    signal_seen = true;
  };
  action.sa_flags = flags;
  ::sigaction(signal, &action, nullptr);
}

// Makes syscalls with a sequence number as their argument, under a 1 ms timer.
// SSI_PROBE=-single_calls simulates a kernel that repeats a call.
bool MakeNumberedCalls(std::uint64_t count) {
  SeeSignals(SIGALRM, SA_RESTART);
  constexpr suseconds_t kPeriod = 1000;
  const itimerval timer{{0, kPeriod}, {0, kPeriod}};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
  if (IsFeatureDisabled("single_calls")) {
    ::syscall(SYS_getppid, 1);
  }
  for (std::uint64_t i = 1; i <= count; ++i) {
    if (::syscall(SYS_getppid, i) != kToken) {
      return false;
    }
  }
  return true;
}

// Rates a kernel that supports SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV.
Probed JudgeKernel() {
  using supervisor::KillableWait;
  std::string release = supervisor::KernelBuild::Running().release;
  switch (supervisor::KillableWaitHere()) {
    case KillableWait::kFixed:
      return {};
    case KillableWait::kCleared:
      return {fmt::format("Linux {} passed the long check", release)};
    case KillableWait::kRepeats:
      return {fmt::format("Linux {} executed a call twice in the long check, "
                          "so calls stay interruptible",
                          release),
              Probed::Quality::kPoor};
    case KillableWait::kUntested:
      break;
  }
  return {fmt::format("Linux {} may execute a call twice (test with `ssictl "
                      "check --long`), so calls stay interruptible",
                      release),
          Probed::Quality::kPoor};
}

}  // namespace

Result<Probed> NotifiedCall() {
  SSI_ASSIGN(auto notified,
             Notified::Make(0, [] { return Getppid() == kToken; }));
  SSI_ASSIGN(auto notification, notified.Receive());
  SSI_TRY(notified.notifications().Answer(notification.id, kToken));
  return notified.Finish();
}

Result<Probed> ContinuedCall() {
  pid_t own = ::getpid();
  SSI_ASSIGN(auto notified,
             Notified::Make(0, [own] { return Getppid() == own; }));
  SSI_ASSIGN(auto notification, notified.Receive());
  SSI_TRY(notified.notifications().Continue(notification.id));
  return notified.Finish();
}

Result<Probed> SeccompAddFd() {
  constexpr int kNumber = 200;
  SSI_ASSIGN(auto notified, Notified::Make(0, [] {
               std::uint64_t value = 0;
               return Getppid() == 0 &&
                      ::read(kNumber, &value, sizeof value) == sizeof value &&
                      value == kToken;
             }));
  SSI_ASSIGN(auto notification, notified.Receive());
  UniqueFd made(::eventfd(kToken, EFD_CLOEXEC));
  SSI_TRY(notified.notifications().AddFd(notification.id, made.get(), kNumber));
  SSI_TRY(notified.notifications().Answer(notification.id, 0));
  return notified.Finish();
}

// A signal during a received call: the handler must run after the answer, not
// instead of it.
Result<Probed> KillableWait() {
  SSI_ASSIGN(auto notified,
             Notified::Make(SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, [] {
               SeeSignals(SIGUSR1, 0);
               return Getppid() == kToken && signal_seen;
             }));
  SSI_ASSIGN(auto notification, notified.Receive());
  ::kill(Raw(notified.helper.pid()), SIGUSR1);
  // Give the signal time to interrupt the wait, if it can.
  constexpr int kTimeToBreakMs = 5;
  (void)::poll(nullptr, 0, kTimeToBreakMs);
  if (!notified.notifications().Answer(notification.id, kToken)) {
    return Fail(ErrorCode::kUnsupported, "a signal interrupted the wait");
  }
  SSI_TRY(notified.Finish());
  return JudgeKernel();
}

Result<Probed> TracedCall() {
  SSI_ASSIGN(auto helper, Helper::Start([](int socket) -> int {
               int error = TrapGetppid(SECCOMP_RET_TRACE | kTraceData, 0) == 0
                               ? 0
                               : errno;
               if (!SendNumber(socket, error) || !ReceiveNumber(socket)) {
                 return 1;
               }
               return Getppid() == kToken ? 0 : 1;
             }));
  SSI_ASSIGN(std::int64_t error, ReceiveNumber(helper.socket()));
  if (error != 0) {
    return FailErrno(static_cast<int>(error), "seccomp filter");
  }
  Tracee tracee(helper.pid());
  SSI_TRY(tracee.Seize(PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP));
  SSI_TRY(SendNumber(helper.socket(), 0));
  SSI_ASSIGN(Stop stop, tracee.Wait());
  if (stop.kind != Stop::Kind::kSeccomp) {
    return Fail(ErrorCode::kUnsupported, "expected a seccomp stop, got: {}",
                stop.Describe());
  }
  SSI_ASSIGN(std::uint64_t data, tracee.GetEventMessage());
  SSI_ASSIGN(auto registers, tracee.GetRegisters());
  if (data != kTraceData || registers.call_number() != SYS_getppid) {
    return Fail(ErrorCode::kUnsupported, "stopped in the wrong call");
  }
  registers.SkipCall(kToken);
  SSI_TRY(tracee.SetRegisters(registers));
  SSI_TRY(tracee.Continue());
  SSI_ASSIGN(int code, helper.ExitCode());
  if (code != 0) {
    return Fail(ErrorCode::kUnsupported, "the call returned the wrong result");
  }
  return Probed{};
}

// Installs the real guest filter. The child can then use only memory, so it
// reports through shared memory and spins until it is killed.
Result<Probed> GuestFilter() {
  SSI_ASSIGN(auto code, supervisor::BuildFilter(RemoteAddr{kSiteFrom}));
  using Word = std::atomic<int>;
  void* memory = ::mmap(nullptr, sizeof(Word), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    return FailErrno(errno, "shared memory");
  }
  constexpr int kInstalled = -1;
  auto& word = *new (memory) Word{0};
  SSI_ASSIGN(auto helper, Helper::Start([&](int) -> int {
               int listener =
                   InstallFilter(code, SECCOMP_FILTER_FLAG_NEW_LISTENER);
               word = listener >= 0 ? kInstalled : errno;
               for (;;) {
                 __builtin_ia32_pause();
               }
             }));
  while (word == 0) {
    (void)::poll(nullptr, 0, 1);
  }
  if (word != kInstalled) {
    return FailErrno(word.load(), "seccomp filter");
  }
  return Probed{fmt::format("{} instructions", code.size())};
}

namespace {

// Reports kPoor if a syscall is repeated after it has been answered.
Result<Probed> QuickAnswers() {
  constexpr std::uint64_t kCalls = 100'000;
  SSI_ASSIGN(auto notified,
             Notified::Make(SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
                            [] { return MakeNumberedCalls(kCalls); }));
  for (std::uint64_t next = 1; next <= kCalls; ++next) {
    SSI_ASSIGN(auto notification, notified.Receive());
    if (notification.args[0] != next) {
      return Probed{fmt::format("call {} was repeated", notification.args[0]),
                    Probed::Quality::kPoor};
    }
    SSI_TRY(notified.notifications().Answer(notification.id, kToken));
  }
  // The last call may be repeated too.
  pollfd more{notified.listener.get(), POLLIN, 0};
  (void)::poll(&more, 1, -1);
  if ((more.revents & POLLIN) != 0) {
    return Probed{"the last call was repeated", Probed::Quality::kPoor};
  }
  return notified.Finish();
}

}  // namespace

}  // namespace ssi::probes

namespace ssi {

Status RunLongChecks() {
  constexpr auto kLimit = std::chrono::minutes(5);
  if (supervisor::KillableWaitHere() == supervisor::KillableWait::kFixed) {
    return {};
  }
  auto found = RunBounded(probes::QuickAnswers, kLimit);
  if (!found) {
    // EINVAL means Linux before 5.19, which RunChecks() reports.
    return found.error().sys_errno == EINVAL
               ? Status()
               : std::unexpected(std::move(found).error());
  }
  return supervisor::SaveTrial(found->quality == Probed::Quality::kPoor);
}

}  // namespace ssi
