// Recognizes the checkpoint directory and its rollback backups among the job's
// files, whichever symbolic links or bind mounts lead there. Used by
// DirectoryWalk and CompareFiles.
#ifndef SSI_CHECKPOINT_FILES_STORE_PATHS_H_
#define SSI_CHECKPOINT_FILES_STORE_PATHS_H_

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

class StorePaths {
 public:
  // Matches nothing if `store` is empty.
  explicit StorePaths(std::string store);

  // Whether `path` is in one of the directories, going by its name alone.
  [[nodiscard]] bool HasName(const std::string& path) const;
  // Whether this is one of the directories themselves.
  [[nodiscard]] bool HasInode(dev_t device, std::uint64_t inode) const {
    return inodes_.contains({device, inode});
  }
  // Returns the paths that `manifest` lists as the job's although they and all
  // below them are ssi's. Releases up to 0.2 wrote such manifests.
  [[nodiscard]] std::set<std::string> ListedIn(const Manifest& manifest) const;
  // Whether `path` is one of the directories or is needed to reach them.
  [[nodiscard]] bool LeadsThere(const std::string& path) const;

 private:
  [[nodiscard]] bool ResolvesThere(const std::string& path) const;

  std::string store_;
  std::set<std::pair<dev_t, std::uint64_t>> inodes_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_STORE_PATHS_H_
