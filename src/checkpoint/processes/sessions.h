// Finds processes whose session (setsid(2)) CRIU saves but cannot restore: it
// rebuilds the tree with fork(2), so a session must be inherited from an
// ancestor. Called by TakeCheckpoint.
#ifndef SSI_CHECKPOINT_PROCESSES_SESSIONS_H_
#define SSI_CHECKPOINT_PROCESSES_SESSIONS_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <span>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

struct SessionMember {
  pid_t parent = 0;
  pid_t session = 0;
};

// Returns such a process, if there is one. An orphan, whose parent is not in
// `tree`, can have any session. Pure.
std::optional<pid_t> FindUninheritedSession(
    const std::map<pid_t, SessionMember>& tree, pid_t root);

Status CheckSessions(std::span<const HostPid> tree);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_SESSIONS_H_
