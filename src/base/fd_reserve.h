// A reserve of spare file descriptors that lets short-lived opens succeed at
// RLIMIT_NOFILE, and related checks of that limit. The home and guest
// supervisors keep a reserve; ReadFile() draws on it.
#ifndef SSI_BASE_FD_RESERVE_H_
#define SSI_BASE_FD_RESERVE_H_

#include <functional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Sets a few fds aside, for a process that must always be able to read /proc:
// if it cannot see that a process has exited, it waits forever. Call once,
// after closing all other fds.
void ReserveSpareFds();

// Raises the soft RLIMIT_NOFILE to the hard limit, for processes that keep open
// the files that others have mapped.
void RaiseFileLimit();

// Fails when so few fds are left that no new work should be accepted, because
// work in progress needs some to finish.
Status CheckDescriptorHeadroom();

// Obtains an fd that the caller will close soon. If `take` fails with EMFILE or
// ENFILE, closes a reserved fd and retries. Thread-safe.
Result<UniqueFd> AcquireShortLivedFd(
    const std::function<Result<UniqueFd>()>& take);
Result<UniqueFd> OpenShortLived(const std::string& path, int flags);

}  // namespace ssi

#endif  // SSI_BASE_FD_RESERVE_H_
