#include "tasks/submitted/runner/signal_witness.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <csignal>

#include "tasks/relay/task_relay.h"

namespace ssi::queue {

namespace {

// Its signals stay pending until it is asked.
[[noreturn]] void AnswerAsWitness(int socket) {
  sigset_t signals{};
  ::sigfillset(&signals);
  ::sigprocmask(SIG_SETMASK, &signals, nullptr);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::dup2(socket, STDIN_FILENO);
  ::close_range(STDIN_FILENO + 1, ~0U, 0);
  const timespec skew = InTimespec(kShutdownSkew);
  for (int signal = 0; ReadAll(STDIN_FILENO, &signal, sizeof(signal));) {
    ::sigemptyset(&signals);
    ::sigaddset(&signals, signal);
    const bool has_heard =
        TEMP_FAILURE_RETRY(::sigtimedwait(&signals, nullptr, &skew)) == signal;
    (void)WriteAll(STDIN_FILENO, &has_heard, sizeof(has_heard));
  }
  ::_exit(0);
}

}  // namespace

SignalWitness::~SignalWitness() {
  if (child_.valid()) {
    (void)child_.Kill();
    child_.Reap();
  }
}

Status SignalWitness::Start() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return FailErrno(errno, "socketpair");
  }
  socket_.Reset(ends[0]);
  const UniqueFd theirs(ends[1]);
  const pid_t pid = ::fork();
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  if (pid == 0) {
    AnswerAsWitness(theirs.get());
  }
  SSI_ASSIGN(child_, ProcessHandle::Open(pid));
  return {};
}

bool SignalWitness::HasHeard(int signal) {
  bool has_heard = false;
  return child_.valid() && WriteAll(socket_.get(), &signal, sizeof(signal)) &&
         ReadAll(socket_.get(), &has_heard, sizeof(has_heard)) && has_heard;
}

}  // namespace ssi::queue
