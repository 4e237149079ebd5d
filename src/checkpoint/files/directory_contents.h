// All that lies in the folders of a job.
#ifndef SSI_CHECKPOINT_FILES_DIRECTORY_CONTENTS_H_
#define SSI_CHECKPOINT_FILES_DIRECTORY_CONTENTS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// By path.
struct DirectoryContents {
  std::map<std::string, FoundFile> files;
  // Folders, symbolic links, named pipes and sockets.
  std::map<std::string, OtherEntry> others;
};

// Reads folders into contents.
//
// Threads: any number, each with contents of its own.
// Errors:  what goes while this looks, or may not be read, is left out.
//          kInvalid, with what to do, where there are more files than can be
//          looked at while a job waits.
class DirectoryWalk {
 public:
  // Hears of each folder before it is read.
  using OnDirectory = std::function<Status(int fd, const std::string& path)>;
  // `left_out`: the folder of the checkpoints.
  explicit DirectoryWalk(std::string left_out, OnDirectory on_directory = nullptr)
      : left_out_(std::move(left_out)), on_directory_(std::move(on_directory)) {}

  // Adds what is in and below each of `directories`.
  Status AddAll(const std::vector<std::string>& directories,
                DirectoryContents& contents) const;
  // Puts what has the name `path` now in the place of what had it, with all
  // below it.
  Status LookAgain(const std::string& path, DirectoryContents& contents) const;

 private:
  [[nodiscard]] bool LeavesOut(const std::string& path) const;
  Status AddBelow(const std::string& directory, DirectoryContents& contents) const;
  Status AddDirectory(const std::string& directory, int flags,
                   DirectoryContents& contents,
                   std::vector<std::string>& below) const;

  std::string left_out_;
  OnDirectory on_directory_;
};

Result<DirectoryContents> LookThrough(const std::vector<std::string>& directories,
                                   const std::string& left_out);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_DIRECTORY_CONTENTS_H_
