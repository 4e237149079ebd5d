// What the guests of a job get of a node's CPUs.
#ifndef SSI_REMOTE_SANDBOX_CPU_SHARE_H_
#define SSI_REMOTE_SANDBOX_CPU_SHARE_H_

#include "base/ids.h"

namespace ssi {

// The scheduler shares CPUs out among sessions first (sched_autogroup), each by
// the nice value in /proc/PID/autogroup. All guests of a job are one session,
// with this value: a tenth of the weight of one of the owner's. So jobs get
// even shares, however many processes they have, and the owner keeps more than
// half beside nine of them. Their supervisor is in no such session: on a busy
// node it must still be able to take them home. With `--owner share` they
// keep the weight of any other session.
inline constexpr int kNiceOfGuests = 10;

// Gives the session of a process that value. Of users other than root the
// kernel takes ten changes a second, all together: one that was refused is for
// the caller to ask for again, or to do without.
void SetNiceOfSession(HostPid process, int nice);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_CPU_SHARE_H_
