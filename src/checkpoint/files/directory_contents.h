// Recursively scans a job's directories with statx(2). Used when files are
// saved (save_files.h, directory_prescan.h) and when they are compared before a
// restart (compare_files.h).
#ifndef SSI_CHECKPOINT_FILES_DIRECTORY_CONTENTS_H_
#define SSI_CHECKPOINT_FILES_DIRECTORY_CONTENTS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/store_paths.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Both maps are keyed by path.
struct DirectoryContents {
  std::map<std::string, FoundFile> files;
  // Directories, symbolic links, FIFOs and sockets.
  std::map<std::string, OtherEntry> others;
};

// Scans directories into a DirectoryContents.
//
// Threads: any number, each with its own DirectoryContents.
// Errors:  entries that are unreadable or vanish during the scan are skipped.
class DirectoryWalk {
 public:
  // Called for each directory before it is read.
  using OnDirectory = std::function<Status(int fd, const std::string& path)>;
  // `left_out` is the checkpoint directory, which is skipped.
  explicit DirectoryWalk(std::string left_out,
                         OnDirectory on_directory = nullptr)
      : left_out_(std::move(left_out)),
        on_directory_(std::move(on_directory)) {}

  // Adds the contents of `directories`, recursively.
  Status AddAll(const std::vector<std::string>& directories,
                DirectoryContents& contents) const;
  // Rescans `path` and its subtree, replacing their old entries.
  Status RescanPath(const std::string& path, DirectoryContents& contents) const;

 private:
  [[nodiscard]] bool SkipsPath(const std::string& path) const;
  Status AddBelow(const std::string& directory,
                  DirectoryContents& contents) const;
  Status AddDirectory(const std::string& directory, int flags,
                      DirectoryContents& contents,
                      std::vector<std::string>& below) const;

  StorePaths left_out_;
  OnDirectory on_directory_;
};

Result<DirectoryContents> ScanDirectories(
    const std::vector<std::string>& directories, const std::string& left_out);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_DIRECTORY_CONTENTS_H_
