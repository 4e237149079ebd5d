// Replaces an open file description throughout a stopped job, by injecting
// recvmsg(2) and dup3(2). Used for objects that CRIU cannot create in the right
// state.
#ifndef SSI_CHECKPOINT_OBJECTS_REPLACE_DESCRIPTION_H_
#define SSI_CHECKPOINT_OBJECTS_REPLACE_DESCRIPTION_H_

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// Makes every fd that shares its description with `old` refer to `replacement`.
// Status flags, close-on-exec flags and epoll registrations are preserved;
// locks are not.
Status ReplaceDescription(const JobFds& fds, const FdLocation& old,
                          const UniqueFd& replacement);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_REPLACE_DESCRIPTION_H_
