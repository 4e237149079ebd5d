// All that lies in the folders of a job.
#ifndef SSI_CHECKPOINT_FILES_FOLDER_CONTENTS_H_
#define SSI_CHECKPOINT_FILES_FOLDER_CONTENTS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// By path.
struct FolderContents {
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
class FolderWalk {
 public:
  // Hears of each folder before it is read.
  using OnFolder = std::function<Status(int fd, const std::string& path)>;
  // `left_out`: the folder of the checkpoints.
  explicit FolderWalk(std::string left_out, OnFolder on_folder = nullptr)
      : left_out_(std::move(left_out)), on_folder_(std::move(on_folder)) {}

  // Adds what is in and below each of `folders`.
  Status AddAll(const std::vector<std::string>& folders,
                FolderContents& contents) const;
  // Puts what has the name `path` now in the place of what had it, with all
  // below it.
  Status LookAgain(const std::string& path, FolderContents& contents) const;

 private:
  [[nodiscard]] bool LeavesOut(const std::string& path) const;
  Status AddBelow(const std::string& folder, FolderContents& contents) const;
  Status AddFolder(const std::string& folder, int flags,
                   FolderContents& contents,
                   std::vector<std::string>& below) const;

  std::string left_out_;
  OnFolder on_folder_;
};

Result<FolderContents> LookThrough(const std::vector<std::string>& folders,
                                   const std::string& left_out);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_FOLDER_CONTENTS_H_
