// Classifies a remote process's clone(2) flags: the call creates a thread,
// creates a process, or can only run at home. Shared by the deputy and the
// guest, which execute the clone, and by CallTally, which estimates its cost.
#ifndef SSI_SUPERVISOR_NEW_TASK_H_
#define SSI_SUPERVISOR_NEW_TASK_H_

#include <linux/sched.h>

#include <cstdint>
#include <string_view>

#ifndef CLONE_CLEAR_SIGHAND
#define CLONE_CLEAR_SIGHAND 0x100000000ULL  // NOLINT: Linux 5.5
#endif

namespace ssi::supervisor {

enum class NewTask : std::uint8_t {
  kThread,
  kProcess,
  kAtHome,  // the process must come home for the call
};

// Resources that a thread shares with its process, on both nodes.
inline constexpr std::uint64_t kThreadShares = CLONE_VM | CLONE_FS |
                                               CLONE_FILES | CLONE_SIGHAND |
                                               CLONE_THREAD | CLONE_SYSVSEM;
// Resources that a process may share with its parent at home, where each has
// its own memory.
inline constexpr std::uint64_t kProcessShares =
    CLONE_FS | CLONE_FILES | CLONE_SYSVSEM | CLONE_IO | CLONE_PIDFD |
    CLONE_CLEAR_SIGHAND;
// Flags that the remote node's kernel handles.
inline constexpr std::uint64_t kRemoteCloneFlags =
    CLONE_SETTLS | CLONE_PARENT_SETTID | CLONE_CHILD_CLEARTID |
    CLONE_CHILD_SETTID;

// `flags` are in clone3's format, without an exit signal.
constexpr NewTask NewTaskOf(std::uint64_t flags) {
  constexpr std::uint64_t kNoEffect = CLONE_DETACHED;
  constexpr std::uint64_t kThread = CLONE_VM | CLONE_SIGHAND | CLONE_THREAD;
  if ((flags & kThread) == kThread) {
    return (flags & ~(kThreadShares | kRemoteCloneFlags | kNoEffect)) == 0
               ? NewTask::kThread
               : NewTask::kAtHome;
  }
  // These concern the program's own tracer at home, and it has none.
  constexpr std::uint64_t kTracerFlags = CLONE_PTRACE | CLONE_UNTRACED;
  constexpr std::uint64_t kAny = kProcessShares | kRemoteCloneFlags |
                                 kNoEffect | kTracerFlags | CLONE_VM |
                                 CLONE_VFORK;
  // A child that shares memory permanently could never be on a different node
  // than its parent.
  const bool shares_permanently =
      (flags & (CLONE_VM | CLONE_VFORK)) == std::uint64_t{CLONE_VM};
  return (flags & ~kAny) == 0 && !shares_permanently ? NewTask::kProcess
                                                     : NewTask::kAtHome;
}

inline constexpr std::string_view kCloneAtHomeReason =
    "it creates namespaces, or a process that shares memory or has another "
    "parent";

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_NEW_TASK_H_
