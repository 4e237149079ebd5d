// Forks a child into a job's namespaces (setns(2), clone3(2)) and controls pid
// allocation there (set_tid, ns_last_pid). JobNamespaces uses it to start the
// home supervisor, and NamespaceCriuLauncher to start CRIU.
#ifndef SSI_CHECKPOINT_SPACE_FORK_INTO_H_
#define SSI_CHECKPOINT_SPACE_FORK_INTO_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

inline constexpr const char* kLastPidPath = "/proc/sys/kernel/ns_last_pid";

inline constexpr HostPid kInit{1};  // as seen inside the namespace

// How pids are allocated for the new process and its children.
enum class Numbers : std::uint8_t {
  kNext,  // the kernel's default
  // Far from the job's pids, which a restore needs to be free; for CRIU and its
  // helpers. All signals are unblocked. After `main` returns, allocation
  // continues where it left off.
  kApart,
};

// Forks a process into the namespaces of `init` (HostPid{1} if the caller is
// inside). It runs `main` and exits with the result. It is a child of the
// caller, which must reap it, and has the caller's fds and working directory
// and all capabilities in the user namespace. Programs that it executes get no
// capabilities with kNext, and those that CRIU needs with kApart. With kApart,
// `taken` lists further pids to avoid: those of a job to be restored.
//
// Threads: the process must be single-threaded.
// Errors:  kGone if the namespaces are gone; otherwise names the failed step.
Result<HostPid> ForkInto(HostPid init, Numbers numbers,
                         const std::function<int()>& main,
                         const std::vector<pid_t>& taken = {});

// Like fork(2), but with these clone(2) flags, and with this pid unless it is
// 0.
pid_t ForkWith(std::uint64_t flags, pid_t pid = 0);

// Programs name scratch files after their pids, so each job's pids start at a
// random value. Call outside the job's pid namespace, whose own pid_max may be
// higher than other nodes allow.
pid_t RandomFirstPid();
// Call inside the job's namespaces. The next process gets the first free pid
// after `last`.
Status ContinuePidsAfter(pid_t last);

// Returns a pid that is far from those in use and from `taken`.
pid_t ChoosePid(const std::vector<pid_t>& taken);

// Returns the middle of the largest gap in `taken`. `limit` is pid_max.
pid_t PidInLargestGap(std::vector<pid_t> taken, pid_t limit);

// Returns the pid of a process in its innermost pid namespace.
Result<HomePid> NamespacePidOf(HostPid pid);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_FORK_INTO_H_
