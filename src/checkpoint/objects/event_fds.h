// Saves and restores the eventfd(2) objects that CRIU gets wrong: it drops
// EFD_SEMAPHORE and the upper half of the counter. Called by kernel_objects.cc.
#ifndef SSI_CHECKPOINT_OBJECTS_EVENT_FDS_H_
#define SSI_CHECKPOINT_OBJECTS_EVENT_FDS_H_

#include "base/result.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

Status SaveEventFds(const JobFds& fds, KernelObjects& objects);
Status RestoreEventFds(const JobFds& fds, const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_EVENT_FDS_H_
