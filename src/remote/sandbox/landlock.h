// A deny-all Landlock ruleset (landlock(7)): the second line of defense behind
// the seccomp filter in a sandbox without namespaces. Used by sandbox_start.cc.
#ifndef SSI_REMOTE_SANDBOX_LANDLOCK_H_
#define SSI_REMOTE_SANDBOX_LANDLOCK_H_

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Returns a ruleset that denies everything this kernel can restrict: file
// access by path, TCP ports (Linux 6.7), and signals and abstract sockets
// outside the domain (6.12). Open fds are not affected.
Result<UniqueFd> CreateDenyAllRuleset();

// Permanently restricts this thread and its descendants. Requires no_new_privs.
// Makes only a syscall; on failure returns false and sets errno.
bool EnterLandlock(int rules);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_LANDLOCK_H_
