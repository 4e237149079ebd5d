// Preserves the order of real-time signals, which is FIFO per signal number and
// queue (signal(7)). A signal that ssi dequeues and puts back lands behind
// newer ones; these functions restore its position, using PTRACE_PEEKSIGINFO
// and injected syscalls. Used by the signal code of both supervisors.
#ifndef SSI_PROCESS_SIGNALS_SIGNAL_ORDER_H_
#define SSI_PROCESS_SIGNALS_SIGNAL_ORDER_H_

#include <signal.h>

#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/call_runner.h"

namespace ssi {

// The kernel's SIGRTMIN; the C library keeps the first two for itself.
constexpr int kFirstRealTime = 32;

using SignalList = std::vector<siginfo_t>;

// The pending instances of one signal, in order, for each of the two queues.
struct QueuedSignals {
  SignalList of_thread;
  SignalList of_process;
};

// A thread and its process.
struct Task {
  HostPid process{};
  HostPid thread{};
};

// Appends the syscall with which a thread queues a signal to itself. Its own
// queue accepts any siginfo. For the process's queue, a thread other than the
// leader needs a siginfo that any process may send, which CanQueue checks
// (do_rt_tgsigqueueinfo and rt_sigqueueinfo, kernel/signal.c).
Status AddToQueue(CallBatch& batch, const Task& task, const siginfo_t& info,
                  bool of_thread);
bool CanQueue(const Task& task, const siginfo_t& info, bool of_thread);

// Returns `queued` with `older`, which were requeued last, moved to the front.
// Among duplicates the last ones are moved. Entries of `older` that are not in
// `queued` are ignored.
SignalList WithOlderFirst(const SignalList& older, const SignalList& queued);
// Returns `queued` in the order of `wanted`, followed by any newer signals.
SignalList InOrderOf(const SignalList& wanted, const SignalList& queued);
bool SameSignals(const SignalList& a, const SignalList& b);

// Reads the queues of a stopped thread without dequeuing anything.
Result<QueuedSignals> PeekQueued(HostPid thread, int signal);
// Likewise for all signals in the thread's own queue.
Result<SignalList> PeekOwnQueue(HostPid thread);

// Moves `older`, which are already queued, ahead of all other instances of
// `signal`. The thread must be stopped, and all threads of its process must
// block all signals. Does nothing if a signal could not be requeued unchanged:
// a timer's, one beyond RLIMIT_SIGPENDING, or one that CanQueue rejects. A
// signal sent concurrently may briefly precede older ones.
Status PutInFront(InjectingRunner& runner, const Task& task, int signal,
                  const QueuedSignals& older);

}  // namespace ssi

#endif  // SSI_PROCESS_SIGNALS_SIGNAL_ORDER_H_
