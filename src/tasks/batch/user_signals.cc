#include "tasks/batch/user_signals.h"

#include <signal.h>

namespace ssi::batch {

bool IsSignalIgnored(int signal) {
  struct sigaction action {};
  return ::sigaction(signal, nullptr, &action) == 0 &&
         action.sa_handler == SIG_IGN;
}

void TakeDefaultAction(int signal) {
  (void)::signal(signal, SIG_DFL);
  (void)::raise(signal);
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  ::sigprocmask(SIG_UNBLOCK, &set, nullptr);  // delivers it
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
}

Status UserSignals::Listen(Loop& loop, Hooks hooks) {
  hooks_ = std::move(hooks);
  SSI_ASSIGN(
      source_,
      SignalSource::Make(
          loop, {SIGINT, SIGTERM, SIGHUP, SIGTSTP, SIGUSR1, SIGUSR2, SIGQUIT},
          [this](const signalfd_siginfo& info) {
            OnSignal(static_cast<int>(info.ssi_signo));
          }));
  return {};
}

void UserSignals::OnSignal(int signal) {
  // Signals within this time count as one request: timeout(1) sends each signal
  // both to its child and to the process group.
  constexpr Nanos kDebounce = std::chrono::milliseconds(300);
  if (IsSignalIgnored(signal)) {
    return;
  }
  const Nanos now = SystemClock().Boot();
  if (signal == SIGUSR1 || signal == SIGUSR2 || signal == SIGQUIT) {
    hooks_.notify(signal);
  } else if (signal == SIGTSTP) {
    // The tasks are not in the terminal's foreground process group.
    hooks_.suspend(SIGSTOP);
    TakeDefaultAction(SIGTSTP);
    hooks_.suspend(SIGCONT);
  } else if (!cancelled_at_) {
    cancelled_at_ = now;
    hooks_.cancel(signal);
  } else if (now - *cancelled_at_ > kDebounce) {
    hooks_.cancel(SIGKILL);
  }
}

}  // namespace ssi::batch
