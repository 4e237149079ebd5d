#include "deputy/calls/traced_stand_in.h"

#include "process/signals/signal_order.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/injector.h"
#include "process/tracing/signal_requeue.h"

namespace ssi {

void TracedStandIn::StopAgain() {
  ssi::StopAgain(parts_.process);
}

// The kernel alone would requeue it behind later signals with the same number.
Status TracedStandIn::RequeueInFront(int signal) {
  SSI_ASSIGN(auto info, GetSignalInfo());
  SSI_ASSIGN(auto before, PeekQueued(tid(), signal));
  constexpr std::uint64_t kLength = 2;  // of the instruction `syscall`
  SSI_ASSIGN(
      auto injector,
      Injector::Begin(parts_.thread,
                      parts_.agent_code + (AgentInCallOffset() - kLength)));
  SSI_TRY(injector.RequeueCurrentSignal(signal));
  SSI_ASSIGN(auto after, PeekQueued(tid(), signal));
  // A siginfo does not always tell its queue.
  bool of_thread = after.of_thread.size() > before.of_thread.size();
  QueuedSignals older;
  (of_thread ? older.of_thread : older.of_process).push_back(info);
  InjectingRunner runner(injector, tid(), parts_.window.remote_spare(),
                         AgentWindow::kSpareSize);
  Status status = PutInFront(runner, {parts_.process, tid()}, signal, older);
  SSI_TRY(injector.End());
  return status;
}

}  // namespace ssi
