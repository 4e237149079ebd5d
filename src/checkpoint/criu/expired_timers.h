// Mends the images of timers (setitimer(2), timer_create(2)) that expired
// during a dump. CRIU saves the pending signals before the memory and the
// timers after it, so it misses both the signal and the timer. Called by
// TakeCheckpoint.
#ifndef SSI_CHECKPOINT_CRIU_EXPIRED_TIMERS_H_
#define SSI_CHECKPOINT_CRIU_EXPIRED_TIMERS_H_

#include <span>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// Arms each timer whose signal is pending in the stopped process but not in its
// images. It expires `delay` after the restore.
Status RearmExpiredTimers(const std::string& images,
                          std::span<const HostPid> processes, Nanos delay);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_EXPIRED_TIMERS_H_
