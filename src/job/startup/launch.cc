#include "job/startup/launch.h"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/exit_status.h"
#include "base/spawn.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "deputy/stand_in/yama.h"
#include "job/startup/exec_error.h"
#include "process/tracing/shared_tracer.h"
#include "process/tracing/tracee.h"
#include "supervisor/filter.h"
#include "supervisor/waits/traced_run.h"

namespace ssi {

namespace {

// Also traces all descendants of CMD.
constexpr unsigned long kCallsOptions =
    kHomeOptions | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEFORK |
    PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE;

// Sent by the child if it cannot execute CMD.
struct Failure {
  int exec_error = 0;
  int filter_error = 0;
};

int InstallFilter(supervisor::FilterProgram& filter) {
  sock_fprog code{static_cast<unsigned short>(filter.size()), filter.data()};
  bool installed =
      ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
      ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &code) == 0;
  return installed ? 0 : errno;
}

void BeginSession() {
  ::setsid();
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::isatty(stream) == 1) {
      (void)::ioctl(stream, TIOCSCTTY, 0);
      break;
    }
  }
  ::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
}

// `filter`: empty for none.
[[noreturn]] void RunChild(char* const* arguments, const sigset_t& mask, int go,
                           int failure, supervisor::FilterProgram& filter) {
  char byte = 0;
  if (::read(go, &byte, 1) != 1) {
    ::_exit(kOwnFailure);  // the supervisor died first
  }
  ::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
  Failure failed;
  failed.filter_error = filter.empty() ? 0 : InstallFilter(filter);
  if (failed.filter_error == 0) {
    ::execvp(arguments[0], arguments);
    failed.exec_error = errno;
  }
  (void)!::write(failure, &failed, sizeof failed);
  ::_exit(StatusOfExecError(failed.exec_error));
}

// Returns whether `child` has exited, without reaping it.
bool HasEnded(pid_t child) {
  // Retry: PTRACE_SEIZE already fails while a process is still dying.
  constexpr int kTries = 100;
  siginfo_t info{};
  for (int i = 0; i < kTries && info.si_pid != child; ++i) {
    constexpr int kPauseMs = 10;
    (void)::poll(nullptr, 0, i == 0 ? 0 : kPauseMs);
    if (::waitid(P_PID, static_cast<id_t>(child), &info,
                 WEXITED | WNOHANG | WNOWAIT) != 0) {
      return false;
    }
  }
  return info.si_pid == child;
}

}  // namespace

Result<Launch> Launch::Fork(const std::vector<std::string>& command,
                            const sigset_t& mask, Trace trace,
                            CommandSession session) {
  auto arguments = ArgumentsOf(command);
  SSI_ASSIGN(auto failure, MakePipe());
  SSI_ASSIGN(auto go, MakePipe());
  supervisor::FilterProgram filter;
  if (trace == Trace::kCalls) {
    SSI_ASSIGN(filter, supervisor::BuildExplainFilter());
  }
  pid_t pid = ::fork();
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  if (pid == 0) {
    go.in.Reset();
    if (session == CommandSession::kOwn) {
      BeginSession();
    }
    RunChild(arguments.data(), mask, go.out.get(), failure.in.get(), filter);
  }
  return Launch(pid, State::kWaits, trace, std::move(go.in),
                std::move(failure.out));
}

Result<Launch::Outcome> Launch::Go(pid_t front, const OnState& on_state) {
  if (state_ != State::kWaits) {
    if (state_ == State::kStands) {
      const int change =
          checkpoint::ResumeRestoredJob(HostPid{pid_}) ? WCONTINUED : WSTOPPED;
      // Consume the event. If reported, it would cause a SIGCONT for the front
      // end, which would discard a pending Ctrl-Z.
      if (checkpoint::IsTcpSender(HostPid{pid_})) {
        checkpoint::TakeTcpSenderChange(HostPid{pid_});
      } else if (!IsHeldBySharedTracer(HostPid{pid_})) {
        siginfo_t ours{};
        ::waitid(P_PID, static_cast<id_t>(pid_), &ours, change | WNOHANG);
      }
    }
    return Outcome{};
  }
  Tracee tracee(HostPid{pid_});
  Status begun;
  if (trace_ != Trace::kNo) {
    begun =
        tracee.Seize(trace_ == Trace::kCalls ? kCallsOptions : kHomeOptions);
    if (!begun) {
      begun = Fail(
          begun.error().code,
          "cannot trace CMD ({}): {}; without {} CMD runs at home untraced",
          begun.error().message,
          WhyYamaForbids(HostPid{pid_})
              .value_or("is strace or a debugger following ssirun's children? "
                        "See `ssictl check`"),
          trace_ == Trace::kCalls ? "--explain" : "--on");
    }
  }
  if (begun) {
    char byte = 0;
    begun = WriteAll(go_.get(), &byte, 1);
  }
  Outcome outcome;
  if (!begun && HasEnded(pid_)) {
    return outcome;  // it was killed
  }
  SSI_TRY(begun);
  if (trace_ != Trace::kNo) {
    SSI_ASSIGN(outcome.at_exec, TraceUntilExec(tracee, front, on_state));
  } else {
    SSI_TRY(AwaitExec(front, on_state));
  }
  // The read returns when the child dies or at its exec, which closes the other
  // end before a traced process stops.
  Failure failed;
  if (ReadAll(failure_.get(), &failed, sizeof failed)) {
    outcome.exec_error = failed.exec_error;
    outcome.filter_error = failed.filter_error;
  }
  return outcome;
}

namespace {

// Poll interval for conditions that raise no event.
constexpr int kPollIntervalMs = 50;

// The waits below must not outlive the front end, and nothing else reports its
// exit.
Status CheckFront(pid_t front) {
  return ::getppid() == front
             ? Status()
             : Fail(ErrorCode::kGone, "the ssirun front end was killed");
}

}  // namespace

// The child can be stopped, continued or killed before its exec.
Result<bool> Launch::TraceUntilExec(const Tracee& tracee, pid_t front,
                                    const OnState& on_state) {
  bool stopped = false;
  for (;;) {
    SSI_TRY(CheckFront(front));
    SSI_ASSIGN(auto stop,
               tracee.WaitFor(std::chrono::milliseconds(kPollIntervalMs)));
    if (!stop) {
      continue;
    }
    if (stop->Dead()) {
      return false;
    }
    if (stop->kind == Stop::Kind::kExec) {
      return true;
    }
    if (stop->kind == Stop::Kind::kGroupStop) {
      stopped = true;
      on_state(stop->value);
      SSI_TRY(tracee.Listen());
      continue;
    }
    if (std::exchange(stopped, false)) {
      on_state(0);
    }
    int signal = stop->kind == Stop::Kind::kSignal ? stop->value : 0;
    auto status = tracee.Continue(signal);
    if (!status && status.error().code != ErrorCode::kGone) {
      return std::unexpected(status.error());
    }
  }
}

Status Launch::AwaitExec(pid_t front, const OnState& on_state) const {
  pollfd ready{failure_.get(), POLLIN, 0};
  while (::poll(&ready, 1, kPollIntervalMs) <= 0) {
    SSI_TRY(CheckFront(front));
    siginfo_t info{};
    if (::waitid(P_PID, static_cast<id_t>(pid_), &info,
                 WSTOPPED | WCONTINUED | WNOHANG) == 0 &&
        info.si_pid == pid_) {
      on_state(info.si_code == CLD_STOPPED ? info.si_status : 0);
    }
  }
  return {};
}

}  // namespace ssi
