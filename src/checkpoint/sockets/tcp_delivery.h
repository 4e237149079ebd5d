// Holds and delivers the backlogs of a job's TCP sockets (tcp_backlog.h).
//
// While the job is stopped, its supervisor holds them, and a checkpoint
// includes them. While the job runs, a forked delivery process sends them as
// the readers make room, and holds back the senders (tcp_senders.h). As a
// separate tracer it takes no wait statuses from the supervisor. StoppedJob and
// ResumeRestoredJob switch between the two states.
//
// A process supervises one job, so this state is process-wide. Only
// IsTcpDelivery may be called from another thread.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_DELIVERY_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_DELIVERY_H_

#include <vector>

#include "base/ids.h"
#include "checkpoint/sockets/tcp_backlog.h"

namespace ssi::checkpoint {

// The backlogs of the stopped job. While there are any, none of its processes
// may run.
TcpBacklogs& HeldTcpBacklogs();
// Returns their sockets, which must stay open.
std::vector<int> HeldTcpFds();

// Hands the held backlogs, if any, to a delivery process. Call it right before
// the job resumes; `root` is its first process. If that fails, the job is
// killed, since it would lose data.
void StartTcpDelivery(HostPid root);
// Gives a delivery that has just started a moment to finish. That suffices if
// the readers are reading, and the senders can then migrate at once.
void AwaitTcpDeliveryBriefly();
// Takes the remaining backlogs back once the whole job is stopped. Returns true
// if a delivery had been started: the senders take a moment to stop again.
bool SuspendTcpDelivery(HostPid root);

// Whether the delivery process traces `thread`, which is in a group-stop.
bool IsStoppedTcpSender(HostPid thread);
bool IsTcpDelivery(HostPid process);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_DELIVERY_H_
