#ifndef SSI_FS_ENCLOSURE_H_
#define SSI_FS_ENCLOSURE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/shared_directories.h"

namespace ssi {

// Shared folders, each mounted below a folder that nobody may search, in a tree
// that is mounted nowhere. Who has no capability and a root like that folder
// can be given them: a name that leads out, by ".." or a link, ends with
// EACCES. So every other answer is the one that the whole tree would give.
//
// Left out: a folder that has mounts below it, which could be removed from
// here. Read-only: one that shows changes late.
//
// Threads: any. Make and Open may wait for a file server.
class Enclosure {
 public:
  struct Root {
    SharedDirectory directory;
    UniqueFd opened;
    std::uint64_t mount = 0;
    std::string shown{};  // its name in /proc/self/fd
  };
  static Result<Enclosure> Make(const SharedDirectories& directories);

  // As it was made.
  [[nodiscard]] const SharedDirectories& directories() const { return directories_; }
  // Those with longer paths first.
  [[nodiscard]] const std::vector<Root>& roots() const { return roots_; }
  // The same folder as `outside`, in here.
  [[nodiscard]] Result<UniqueFd> Open(const UniqueFd& outside) const;
  // What this node calls a file that was opened in here; of one that has been
  // removed, what it was called and " (deleted)".
  struct Named {
    const Root* root = nullptr;
    std::string path;
  };
  [[nodiscard]] std::optional<Named> NameOf(const UniqueFd& file,
                                            std::uint64_t mount) const;

 private:
  Enclosure() = default;

  SharedDirectories directories_;
  UniqueFd tree_;  // without it ".." would stay at each root
  std::vector<Root> roots_;
};

}  // namespace ssi

#endif  // SSI_FS_ENCLOSURE_H_
