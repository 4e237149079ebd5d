// Saves and restores the settings of timerfd_create(2) timers. CRIU disarms a
// periodic timer whose expiration is unread, and fires an absolute one early or
// again. Called by kernel_objects.cc.
#ifndef SSI_CHECKPOINT_OBJECTS_TIMER_FDS_H_
#define SSI_CHECKPOINT_OBJECTS_TIMER_FDS_H_

#include "base/result.h"
#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

Status SaveTimerFds(const JobFds& fds, KernelObjects& objects);
// Call after the dump. A timer that has just run out looks disarmed until the
// kernel has handled its interrupt.
void RecountTimerFdTicks(KernelObjects& objects);
Status RestoreTimerFds(const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_TIMER_FDS_H_
