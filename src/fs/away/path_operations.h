// Path operations (stat, chmod, mkdir, rename, ...) that the guest supervisor
// executes in a shared directory, with the results that home would give.
// nullopt means that nothing was done and home must execute the call. All may
// block on a file server. `how` is O_NOFOLLOW or 0. Used by path_calls.cc.
#ifndef SSI_FS_AWAY_PATH_OPERATIONS_H_
#define SSI_FS_AWAY_PATH_OPERATIONS_H_

#include <sys/types.h>
#include <time.h>

#include <array>
#include <cstddef>
#include <optional>
#include <string>

#include "fs/away/path_calls.h"

namespace ssi::names {

using Made = std::optional<PathCall::Made>;
using Place = SharedPaths::Place;
using Times = std::optional<std::array<timespec, 2>>;  // nullopt: now

Made Stat(const Place& place, int how);
Made Statx(const Place& place, int how, int flags, unsigned mask);
Made CheckAccess(const Place& place, int how, int mode, int flags);
Made ReadLink(const Place& place, std::size_t most);
Made GetAttribute(const Place& place, int how, const std::string& name,
                  std::size_t size);
Made ChangeMode(const Place& place, mode_t mode);
Made ChangeOwner(const Place& place, int how, uid_t user, gid_t group);
Made ChangeTimes(const Place& place, int how, const Times& times);
// `place` must be an open file, with an empty path.
Made ChangeSize(const Place& place, off_t size);
Made MakeDirectory(const Place& place, mode_t mode, mode_t mask);
Made Remove(const Place& place, int flags);
Made MakeLink(const Place& place, const std::string& target);
Made Rename(const Place& from, const Place& to, unsigned flags);

}  // namespace ssi::names

#endif  // SSI_FS_AWAY_PATH_OPERATIONS_H_
