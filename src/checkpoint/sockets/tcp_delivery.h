// Holds and delivers the backlogs of a job's TCP sockets (tcp_backlog.h).
//
// While the job is stopped, its supervisor holds them, and a checkpoint
// includes them. While the job runs, the supervisor sends them as the readers
// make room, and holds back the senders (tcp_senders.h). StoppedJob and
// ResumeRestoredJob switch between the two states.
//
// A process supervises one job, and restores it before it has an event loop, so
// this state is process-wide. Only the tracer thread may use it.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_DELIVERY_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_DELIVERY_H_

#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/loop.h"
#include "checkpoint/sockets/tcp_backlog.h"

namespace ssi::checkpoint {

// The backlogs of the stopped job. While there are any, none of its processes
// may run.
TcpBacklogs& HeldTcpBacklogs();
// Returns the sockets of all backlogs, also during their delivery. They must
// stay open in this process, and in no child of it.
std::vector<int> HeldTcpFds();

// Makes `loop` watch the sockets and timeouts of all later deliveries. It must
// outlive them.
void DeliverTcpOn(Loop& loop);

// Starts to deliver the held backlogs, if any. Call it right before the job
// resumes; `root` is its first process. If that fails, the job is killed, since
// it would lose data.
void StartTcpDelivery(HostPid root);
// Sends what fits and handles the senders' ptrace stops, without blocking. Call
// it on SIGCHLD, and in each loop that waits for the running job. Returns true
// while a delivery is in progress.
bool ServeTcpDelivery();
// Gives a delivery that has just started a moment to finish. That suffices if
// the readers are reading, and the senders can then migrate at once.
void AwaitTcpDeliveryBriefly();
// Holds the remaining backlogs again once the whole job is stopped. Returns
// true if a delivery was in progress: the senders take a moment to stop again.
bool SuspendTcpDelivery();

// Whether the delivery traces `thread`. Nobody else may then wait for its
// stops: waitid(2) consumes ptrace stops whatever its flags.
bool IsTcpSender(HostPid thread);
// Whether the delivery traces `thread`, which is in a group-stop.
bool IsStoppedTcpSender(HostPid thread);
// Replaces waitid(2) with WSTOPPED | WCONTINUED for a sender. Returns its stop
// signal or SIGCONT, once for each change.
std::optional<int> TakeTcpSenderChange(HostPid process);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_DELIVERY_H_
