// Saves and restores the Unix sockets (unix(7)) whose peers are not in the job,
// and refuses the queued data that CRIU would restore wrongly. Called by
// kernel_objects.cc.
#ifndef SSI_CHECKPOINT_SOCKETS_UNIX_SOCKETS_H_
#define SSI_CHECKPOINT_SOCKETS_UNIX_SOCKETS_H_

#include "base/result.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// `sockets` has one fd for each Unix socket of the stopped job.
Status SaveUnixSockets(const JobFds& sockets, KernelObjects& objects);
// CRIU must have restored them without their peers (adapt_images.h).
Status RestoreUnixSockets(const JobFds& fds, const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_UNIX_SOCKETS_H_
