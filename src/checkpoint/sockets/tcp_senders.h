// Keeps a job's new data from overtaking the backlog of a TCP socket
// (tcp_backlog.h). The processes that have such a socket open are traced with
// PTRACE_SYSCALL, and find its send buffer full until the backlog is gone.
// Stopping them instead could deadlock, since a sender may also be the reader.
// Used by the delivery (tcp_delivery.h).
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_SENDERS_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_SENDERS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/sockets/tcp_backlog.h"
#include "process/tracing/tracee.h"

namespace ssi::checkpoint {

// Owner:      the delivery. Its process has other tracees and children, so
//             this class waits only for threads that it knows.
// Threads:    one, which is the tracer.
// Invariants: new threads and children of a sender are traced too. If the
//             tracer dies before it detaches, the kernel kills the senders.
// Errors:     a ptrace request fails only if the thread was killed.
class TcpSenders {
 public:
  explicit TcpSenders(TcpBacklogs& backlogs) : backlogs_(backlogs) {}

  // Attaches to the senders among `processes`, which must be stopped.
  Status Attach(std::span<const HostPid> processes);
  // Handles pending ptrace stops, and wakes the senders whose wait is over.
  void Poll();
  // Makes Poll() detach from each thread. Stopped processes stay stopped.
  void BeginDetach();
  [[nodiscard]] bool AreDetached() const {
    return phase_ == Phase::kDetaching && threads_.empty();
  }

  [[nodiscard]] bool Contains(HostPid thread) const;
  // Whether `thread` is in a group-stop. /proc shows only a ptrace stop.
  bool IsStopped(HostPid thread);
  // Returns the stop signal or SIGCONT if `process` has stopped or continued
  // since the previous call, or since Attach().
  std::optional<int> TakeChange(HostPid process);
  // Whether a sender still has the socket open.
  [[nodiscard]] bool HaveOpen(std::uint64_t inode) const;

 private:
  // A system call that was replaced by pause(2), so that signals interrupt it
  // as they would a blocked send.
  struct BlockedCall {
    std::uint64_t number = 0;
    std::uint64_t inode = 0;
    std::optional<Nanos> deadline;  // from SO_SNDTIMEO

    [[nodiscard]] bool TimedOut() const {
      return deadline && SystemClock().Monotonic() >= *deadline;
    }
  };
  // The kinds of system call that change the set of traced tids.
  enum class CallKind : std::uint8_t { kOther, kClone, kExec };
  struct Thread {
    HostPid process{};
    Stop last_stop;
    CallKind call = CallKind::kOther;  // until its ptrace event or its exit
    std::optional<BlockedCall> blocked;
  };
  enum class Phase : std::uint8_t { kTracing, kDetaching };

  static CallKind KindOfCall(std::uint64_t number);

  // Takes on a thread that is traced already.
  void Add(HostPid thread);
  void PollThread(HostPid thread);
  void OnThreadGone(HostPid thread);
  void OnExitStop(const Tracee& tracee);
  // Returns the signal to deliver.
  int OnStop(const Tracee& tracee, const Stop& stop);
  Status OnSyscall(const Tracee& tracee);
  void OnEntry(HostPid thread, Registers& registers);
  void OnExit(HostPid thread, Registers& registers);
  // Returns null if `fd` has no backlog, or all of it could be sent now.
  TcpBacklog* BacklogOf(HostPid thread, int fd);
  void Block(HostPid thread, const TcpSocket& socket, Registers& registers);

  TcpBacklogs& backlogs_;
  std::map<HostPid, Thread> threads_;
  // Processes that have yet to get the SIGCONT that ends the checkpoint's stop.
  std::set<HostPid> not_resumed_;
  std::set<HostPid> reported_stopped_;  // as TakeChange() last saw them
  Phase phase_ = Phase::kTracing;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_SENDERS_H_
