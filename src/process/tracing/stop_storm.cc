#include "process/tracing/stop_storm.h"

#include <signal.h>
#include <sys/wait.h>

#include <chrono>

#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

void StopStorm::OnStop(const Tracee& tracee) {
  constexpr int kMany = 4;  // without a storm it is one or two
  if (++stops_ % kMany != 0) {
    return;
  }
  // Each of the two signals discards the other, so only the latest is queued.
  for (int signal : {SIGCONT, SIGSTOP}) {
    if (auto queued = PeekQueued(tracee.pid(), signal)) {
      HoldSenders(queued->of_process);
      HoldSenders(queued->of_thread);
    }
  }
}

// Holds only the sender's running threads: a sleeping one is not sending, and
// the interrupt would abort some syscalls. There is no need to wait for them to
// stop, since each sends at most one more signal.
void StopStorm::HoldSenders(const SignalList& signals) {
  for (const siginfo_t& info : signals) {
    if (info.si_code != SI_USER && info.si_code != SI_TKILL) {
      continue;
    }
    auto threads = ThreadsOf(HostPid{info.si_pid});
    for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
      auto stat = StatFields::ReadThread(thread);
      Tracee sender(thread);
      if (stat && stat->state() == 'R' && sender.Seize(0)) {
        (void)sender.Interrupt();
        held_.push_back(sender);
      }
    }
  }
}

// PTRACE_DETACH needs a stopped tracee.
StopStorm::~StopStorm() {
  constexpr auto kSlice = std::chrono::milliseconds(20);
  for (const Tracee& sender : held_) {
    auto stop = sender.WaitFor(kSlice);
    while (stop && !*stop && !HasExited(sender.pid())) {
      stop = sender.WaitFor(kSlice);
    }
    if (!stop || !*stop) {
      continue;
    }
    if (!(*stop)->Dead()) {
      int signal = (*stop)->kind == Stop::Kind::kSignal ? (*stop)->value : 0;
      (void)sender.Detach(signal);
    } else if (!IsProcess(sender.pid())) {
      ::waitpid(Raw(sender.pid()), nullptr, __WALL);
    }
  }
}

}  // namespace ssi
