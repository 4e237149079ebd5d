#include "checkpoint/processes/sessions.h"

#include <unistd.h>

#include "checkpoint/objects/job_fds.h"
#include "process/procfs/stat_fields.h"

namespace ssi::checkpoint {

std::optional<pid_t> FindUninheritedSession(
    const std::map<pid_t, SessionMember>& tree, pid_t root) {
  // The session that a leader must have been in before it called setsid.
  std::map<pid_t, pid_t> born_in;
  for (const auto& [pid, member] : tree) {
    auto ancestor = tree.find(member.parent);
    if (member.session == pid || ancestor == tree.end()) {
      continue;
    }
    while (ancestor->second.session != member.session) {
      const auto& [leader, its] = *ancestor;
      if (leader == root || its.session != leader ||
          born_in.try_emplace(leader, member.session).first->second !=
              member.session) {
        return pid;
      }
      // CRIU takes orphans for children of the root (proc_overlay.h).
      ancestor = tree.find(tree.contains(its.parent) ? its.parent : root);
    }
  }
  return std::nullopt;
}

Status CheckSessions(std::span<const HostPid> tree) {
  std::map<pid_t, SessionMember> members;
  for (const HostPid pid : tree) {
    members[Raw(pid)] = {ParentOf(pid), ::getsid(Raw(pid))};
  }
  if (const auto pid = FindUninheritedSession(members, Raw(tree.front()))) {
    return RefuseProcess(HostPid{*pid},
                         "is a daemon that a subreaper in another session has "
                         "adopted, which cannot "
                         "be restored: run it in the foreground");
  }
  return {};
}

}  // namespace ssi::checkpoint
