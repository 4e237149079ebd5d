// Lowers the CPU share of a job's guests through the scheduler's autogroup
// feature (/proc/PID/autogroup, sched(7)). GuestSupervisor applies it via
// SharedSandbox; Guest lifts it for a freeze.
#ifndef SSI_REMOTE_SANDBOX_CPU_SHARE_H_
#define SSI_REMOTE_SANDBOX_CPU_SHARE_H_

#include "base/ids.h"

namespace ssi {

// The scheduler first divides CPU time among sessions, by their autogroup nice
// value. A job's guests form one session with this value, a tenth of the normal
// weight. So jobs get equal shares regardless of their process count, and the
// node's owner keeps more than half against nine jobs. The supervisor is
// outside that session, since it must be able to send guests home from a busy
// node. With `--owner share`, guests keep the normal weight.
inline constexpr int kGuestNice = 10;

// Sets the autogroup nice value of a process's session. The kernel allows ten
// unprivileged changes per second, system-wide. A refusal is ignored; the
// caller may call again later.
void SetAutogroupNice(HostPid process, int nice);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_CPU_SHARE_H_
