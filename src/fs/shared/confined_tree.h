// A detached mount tree (open_tree(2)) that confines path lookups to the shared
// directories. FastPathDirectories gives a guest fds into it, so that the fast
// path can make ordinary *at calls without escaping.
#ifndef SSI_FS_SHARED_CONFINED_TREE_H_
#define SSI_FS_SHARED_CONFINED_TREE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

// Each shared directory is bind-mounted under a directory without search
// permission. The fds are safe to give to a process that has no capabilities
// and an equally unsearchable root: a path that escapes through ".." or a link
// fails with EACCES. Any other result is thus the same as in the full file
// tree.
//
// A directory with mounts below it is left out, because their mount points
// could be removed from here. Only a node's own file system under `ssictl
// mount` may have some. They are covered, and removing directories is left to
// the supervisor. A directory that shows changes late is mounted read-only.
//
// Threads: any. Make() and Open() may block on a file server.
class ConfinedTree {
 public:
  struct Root {
    SharedDirectory directory;
    UniqueFd opened;
    std::uint64_t mount = 0;
    std::string shown{};  // its path in /proc/self/fd
  };
  static Result<ConfinedTree> Make(const SharedDirectories& directories);

  // The directories that were passed to Make().
  [[nodiscard]] const SharedDirectories& directories() const {
    return directories_;
  }
  // Sorted by path length, longest first.
  [[nodiscard]] const std::vector<Root>& roots() const { return roots_; }
  // Reopens the directory `outside` inside this tree. `mount_prefix` is that of
  // its SharedDirectory.
  [[nodiscard]] Result<UniqueFd> Open(const UniqueFd& outside,
                                      const std::string& mount_prefix) const;
  // Opens the directory that home has open as `path`.
  [[nodiscard]] Result<UniqueFd> Open(const std::string& path,
                                      std::uint64_t inode) const;
  // The path at home of a file that was opened inside this tree.
  // For a removed file, its last path followed by " (deleted)".
  struct Named {
    const Root* root = nullptr;
    std::string path;
  };
  [[nodiscard]] std::optional<Named> NameOf(const UniqueFd& file,
                                            std::uint64_t mount) const;

 private:
  ConfinedTree() = default;
  static Result<UniqueFd> OpenIn(const Root& root, const std::string& path,
                                 std::uint64_t inode);

  SharedDirectories directories_;
  UniqueFd tree_;  // without it ".." would stay at each root
  std::vector<Root> roots_;
};

}  // namespace ssi

#endif  // SSI_FS_SHARED_CONFINED_TREE_H_
