// Lists the threads and children of a process and checks whether they are
// alive, through /proc/PID/task. Used throughout ssi.
#ifndef SSI_PROCESS_PROCFS_THREADS_H_
#define SSI_PROCESS_PROCFS_THREADS_H_

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi {

// Returns the threads of a process, including zombies: the leader first, then
// in order of tid. The list is racy unless all threads are stopped.
Result<std::vector<HostPid>> ThreadsOf(HostPid pid);

// Returns true if the process has no thread outside `threads`, or is gone. A
// listing cannot show that: it misses threads while others start and exit.
bool HasOnlyThreads(HostPid pid, std::span<const HostPid> threads);

// Returns the children of all its threads; empty if the process is gone.
std::vector<pid_t> ChildrenOf(pid_t pid);

// Returns true if `pid` is a thread group leader, even a zombie.
bool IsProcess(HostPid pid);

// Returns the thread group id, or `thread` itself if that cannot be read.
HostPid ProcessOf(HostPid thread);

// Returns the first thread that has not exited. /proc shows the memory and
// other process-wide state only for such a thread.
HostPid LivingThread(HostPid pid);

// Returns its name (comm).
Result<std::string> ReadThreadName(HostPid thread);

// Returns true if the thread is gone or a zombie.
bool HasExited(HostPid thread);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_THREADS_H_
