// Identifies the original syscall of a thread in restart_syscall(2). The
// registers still hold its arguments but not its number, so that is inferred
// from them and /proc/TID/wchan. Only poll, nanosleep, clock_nanosleep and
// futex have restart blocks. Used by Freeze() and StandInThread.
#ifndef SSI_SUPERVISOR_WAITS_RESTARTED_CALL_H_
#define SSI_SUPERVISOR_WAITS_RESTARTED_CALL_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "process/procfs/thread_call.h"
#include "process/tracing/registers.h"

namespace ssi::waits {

// If the thread sleeps in restart_syscall, returns its wchan symbol (proc(5)),
// or "0" if the kernel hides it. Otherwise returns "".
std::string ReadRestartWchan(HostPid thread, const ThreadCall& call);

// Infers the syscall number from the arguments and that symbol.
std::uint64_t RestartedCall(const CallArgs& args, std::string_view wchan);

// If the thread is in restart_syscall or about to enter it, rewrites
// `registers` as if the original syscall had been interrupted.
void RestoreOriginalCall(Registers& registers, std::string_view wchan);

}  // namespace ssi::waits

#endif  // SSI_SUPERVISOR_WAITS_RESTARTED_CALL_H_
