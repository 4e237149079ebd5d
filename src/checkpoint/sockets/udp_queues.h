// Saves the unread datagrams of a job's UDP sockets, which CRIU drops, and
// sends them again after a restore. Called by kernel_objects.cc.
#ifndef SSI_CHECKPOINT_SOCKETS_UDP_QUEUES_H_
#define SSI_CHECKPOINT_SOCKETS_UDP_QUEUES_H_

#include "base/result.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// `sockets` has one fd for each UDP socket of the stopped job.
Status SaveUdpQueues(const JobFds& sockets, KernelObjects& objects);
// A datagram whose source address is not available on this machine is lost, as
// it could have been on the network. That gives a warning.
Status RestoreUdpQueues(const JobFds& sockets, const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_UDP_QUEUES_H_
