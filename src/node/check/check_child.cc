#include "node/check/check_child.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <type_traits>

#include "base/unique_fd.h"
#include "process/tracing/wait_status.h"

namespace ssi {

namespace {

using SteadyTime = std::chrono::steady_clock::time_point;
using std::chrono::milliseconds;

// Killed processes are abandoned after this time, because one in
// uninterruptible sleep cannot be reaped.
constexpr milliseconds kReapLimit{1000};
// How much later than the probe's limit the caller stops waiting for a guard.
constexpr milliseconds kGuardSlack{2000};

// A Result<Probed> serialized for a single write to a pipe.
struct Answer {
  enum class Kind : std::uint32_t { kGood, kPoor, kError };
  Kind kind = Kind::kError;
  ErrorCode code = ErrorCode::kSystem;
  int sys_errno = 0;
  std::uint32_t size = 0;
  std::array<char, 1000> text{};

  void SetText(std::string_view from) {
    size = static_cast<std::uint32_t>(std::min(from.size(), text.size()));
    std::memcpy(text.data(), from.data(), size);
  }
};
static_assert(std::is_trivially_copyable_v<Answer>);
static_assert(sizeof(Answer) < 4096, "PIPE_BUF: written as a whole");

Answer Encode(const Result<Probed>& found) {
  Answer answer;
  if (!found) {
    answer.code = found.error().code;
    answer.sys_errno = found.error().sys_errno;
    answer.SetText(found.error().message);
    return answer;
  }
  answer.kind = found->quality == Probed::Quality::kGood ? Answer::Kind::kGood
                                                         : Answer::Kind::kPoor;
  answer.SetText(found->detail);
  return answer;
}

Result<Probed> Decode(const Answer& answer) {
  std::string text(answer.text.data(),
                   std::min<std::size_t>(answer.size, answer.text.size()));
  if (answer.kind == Answer::Kind::kError) {
    return std::unexpected(
        Error{answer.code, std::move(text), answer.sys_errno});
  }
  return Probed{std::move(text), answer.kind == Answer::Kind::kGood
                                     ? Probed::Quality::kGood
                                     : Probed::Quality::kPoor};
}

std::optional<Answer> TakeAnswer(const UniqueFd& pipe) {
  Answer answer;
  ssize_t n = ::read(pipe.get(), &answer, sizeof answer);
  if (n != static_cast<ssize_t>(sizeof answer)) {
    return std::nullopt;
  }
  return answer;
}

// Gives the probe default signal dispositions and an empty signal mask.
void ResetSignals() {
  for (int signal = 1; signal < NSIG; ++signal) {
    (void)::signal(signal, SIG_DFL);  // fails for signals reserved by libc
  }
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

// Waits until SIGCHLD, which must be blocked, arrives or `limit` has passed.
void WaitForChild(milliseconds limit) {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  // SIGCHLDs may have been coalesced, so poll again soon.
  limit = std::clamp(limit, milliseconds(0), milliseconds(10));
  timespec wait{0, std::chrono::nanoseconds(limit).count()};
  (void)::sigtimedwait(&child, nullptr, &wait);
}

milliseconds LeftUntil(SteadyTime end) {
  return std::chrono::ceil<milliseconds>(end -
                                         std::chrono::steady_clock::now());
}

// Returns how `pid` terminated, or nullopt if it is still running at `end`.
// Does not reap it, so that its process group id cannot be reused.
std::optional<Stop> AwaitEnd(pid_t pid, SteadyTime end) {
  for (;;) {
    siginfo_t info{};
    if (::waitid(P_PID, static_cast<id_t>(pid), &info,
                 WEXITED | WNOHANG | WNOWAIT) == 0 &&
        info.si_pid == pid) {
      return info.si_code == CLD_EXITED
                 ? Stop{Stop::Kind::kExited, info.si_status, 0}
                 : Stop{Stop::Kind::kKilled, info.si_status, 0};
    }
    if (LeftUntil(end) <= milliseconds(0)) {
      return std::nullopt;
    }
    WaitForChild(LeftUntil(end));
  }
}

void ReapAll() {
  auto end = std::chrono::steady_clock::now() + kReapLimit;
  for (;;) {
    pid_t reaped = ::waitpid(-1, nullptr, WNOHANG | __WALL);
    if ((reaped < 0 && errno != EINTR) || LeftUntil(end) <= milliseconds(0)) {
      return;
    }
    if (reaped == 0) {
      WaitForChild(LeftUntil(end));
    }
  }
}

[[noreturn]] void BeProbe(Probe probe, const UniqueFd& out) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setpgid(0, 0);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  Answer answer = Encode(probe());
  (void)!::write(out.get(), &answer, sizeof answer);
  ::_exit(0);
}

Answer Supervise(Probe probe, milliseconds limit, UniqueFd& out) {
  auto pipe = MakePipe(O_NONBLOCK);
  if (!pipe) {
    return Encode(std::unexpected(pipe.error()));
  }
  auto end = std::chrono::steady_clock::now() + limit;
  pid_t pid = ::fork();
  if (pid < 0) {
    return Encode(FailErrno(errno, "fork"));
  }
  if (pid == 0) {
    out.Reset();
    BeProbe(probe, pipe->in);
  }
  ::setpgid(pid, pid);  // the child does this too, to avoid a race
  auto ended = AwaitEnd(pid, end);
  ::kill(-pid, SIGKILL);
  ReapAll();
  if (auto answer = TakeAnswer(pipe->out)) {
    return *answer;
  }
  if (!ended) {
    return Encode(Fail(ErrorCode::kUnsupported,
                       "the check did not finish within {} ms", limit.count()));
  }
  return Encode(Fail(ErrorCode::kUnsupported, "the check crashed: {}",
                     ended->Describe()));
}

[[noreturn]] void BeGuard(Probe probe, milliseconds limit, UniqueFd out) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  ResetSignals();
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  ::sigprocmask(SIG_BLOCK, &child, nullptr);
  Answer answer = Supervise(probe, limit, out);
  (void)!::write(out.get(), &answer, sizeof answer);
  ::_exit(0);
}

// Polls, because SIGCHLD belongs to the caller.
void ReapGuard(pid_t guard) {
  auto end = std::chrono::steady_clock::now() + kReapLimit;
  while (LeftUntil(end) > milliseconds(0)) {
    pid_t reaped = ::waitpid(guard, nullptr, WNOHANG);
    if (reaped == guard || (reaped < 0 && errno != EINTR)) {
      return;
    }
    (void)::poll(nullptr, 0, 1);
  }
}

}  // namespace

Result<Probed> RunBounded(Probe probe, milliseconds limit) {
  SSI_ASSIGN(Pipe pipe, MakePipe(O_NONBLOCK));
  pid_t guard = ::fork();
  if (guard < 0) {
    return FailErrno(errno, "fork");
  }
  if (guard == 0) {
    pipe.out.Reset();
    BeGuard(probe, limit, std::move(pipe.in));
  }
  pipe.in.Reset();
  auto end = std::chrono::steady_clock::now() + limit + kGuardSlack;
  pollfd ready{pipe.out.get(), POLLIN, 0};
  while (LeftUntil(end) > milliseconds(0) &&
         ::poll(&ready, 1, static_cast<int>(LeftUntil(end).count())) < 0) {
  }
  auto answer = TakeAnswer(pipe.out);
  if (!answer) {
    ::kill(guard, SIGKILL);
  }
  ReapGuard(guard);
  if (!answer) {
    return Fail(ErrorCode::kUnsupported, "the check returned no result");
  }
  return Decode(*answer);
}

}  // namespace ssi
