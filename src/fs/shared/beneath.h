// Path resolution confined to a directory, using openat2(2) with
// RESOLVE_BENEATH. The guest supervisor uses it for path calls in shared
// directories (fs/away/path_operations.h), and so does Enclosure.
#ifndef SSI_FS_SHARED_BENEATH_H_
#define SSI_FS_SHARED_BENEATH_H_

#include <memory>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// A path relative to a directory. Resolution fails if the path itself, a
// symbolic link or a mount leads out of the directory.
struct Beneath {
  std::shared_ptr<const UniqueFd> directory{};
  std::string path{};  // if empty: `directory` itself, which may be any file
  // The path starts with a directory's path that may be stale by now, so a
  // failed lookup is inconclusive.
  bool may_be_stale = false;
};

// Whether the same user would get this errno on another node too. False for
// permission errors, which a user namespace may cause.
bool IsConclusiveError(int error);

// Errors: the system's error if IsConclusiveError accepts it, else
// kUnsupported.
Result<UniqueFd> OpenBeneath(const Beneath& at, int flags, unsigned mode = 0);

// A path's parent directory and last component. OpenParent fails with
// kUnsupported if the path does not end in a name ("..", "/").
struct ParentAndName {
  UniqueFd directory;
  std::string name;
};
Result<ParentAndName> OpenParent(const Beneath& at);

}  // namespace ssi

#endif  // SSI_FS_SHARED_BENEATH_H_
