// Keeps a job from creating io_uring instances, which cannot be saved. To its
// programs the kernel seems to have none.
#ifndef SSI_CHECKPOINT_SPACE_IO_URING_FILTER_H_
#define SSI_CHECKPOINT_SPACE_IO_URING_FILTER_H_

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Call in the job's namespaces, before it is started or restored. The job
// inherits the seccomp filter, in a restore through CRIU.
Status DenyIoUring(IoUringRule rule);

// Does the slow part of that once, for all later children of this process.
void PrepareToDenyIoUring();

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_IO_URING_FILTER_H_
