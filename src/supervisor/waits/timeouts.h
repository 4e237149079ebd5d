// Reads and rewrites the timeout argument of a blocking system call, which the
// call table locates. When a migration, a checkpoint or an ignored signal
// interrupts such a call, the forwarder, the call server, the stand-in or the
// checkpoint code restarts it with the remaining time.
#ifndef SSI_SUPERVISOR_WAITS_TIMEOUTS_H_
#define SSI_SUPERVISOR_WAITS_TIMEOUTS_H_

#include <cstdint>
#include <optional>
#include <span>

#include "base/clock.h"
#include "base/ids.h"
#include "supervisor/args.h"
#include "supervisor/call_table.h"

namespace ssi::waits {

using supervisor::CallArgs;
using supervisor::Timeout;

// Returns the location of a call's timeout, or nullptr if it has none.
// clock_nanosleep with TIMER_ABSTIME and futex operations other than FUTEX_WAIT
// take an absolute time, which needs no correction.
const Timeout* TimeoutOf(int nr);
bool IsFutexWait(const CallArgs& args);

// Returns the timeout of a marshalled or laid out call, or nullopt if it is
// infinite, unreadable or invalid.
std::optional<Nanos> TimeLeft(const supervisor::CallRequest& request);
std::optional<Nanos> TimeLeft(const supervisor::LaidOutCall& call,
                              std::span<const std::byte> window);
// Reads the timeout from the caller's arguments and memory.
std::optional<Nanos> TimeLeft(int nr, const CallArgs& args,
                              supervisor::GuestMemory& memory);
std::optional<Nanos> TimeLeft(int nr, const CallArgs& args, HostPid thread);
// Likewise, but only if the kernel does not preserve the remaining time across
// a stop. Includes the timeouts of sockets.
std::optional<Nanos> UnpreservedTimeout(HostPid process, HostPid thread, int nr,
                                        const CallArgs& args);

// Replaces the timeout, rounded up to its unit and at least 0. Returns false if
// the call has none.
bool SetTimeLeft(supervisor::CallRequest& request, Nanos left);
bool SetTimeLeft(supervisor::LaidOutCall& call, std::span<std::byte> window,
                 Nanos left);
// Returns the arguments for injecting a call, which must have a timeout, with
// the relative timeout `left`. The caller has stored that at `as_timespec`.
CallArgs WithTimeLeft(int nr, CallArgs args, Nanos left,
                      RemoteAddr as_timespec);

}  // namespace ssi::waits

#endif  // SSI_SUPERVISOR_WAITS_TIMEOUTS_H_
