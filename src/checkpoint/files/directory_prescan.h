// Scans a job's directories while it runs and tracks later changes with
// inotify(7), which shortens the downtime of a checkpoint. Created by
// job_checkpoints.cc and finished by SaveFiles.
#ifndef SSI_CHECKPOINT_FILES_DIRECTORY_PRESCAN_H_
#define SSI_CHECKPOINT_FILES_DIRECTORY_PRESCAN_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/files/directory_contents.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

// fanotify(7) offers unprivileged users nothing more than inotify. Comparing
// timestamps would need a stat of every file, which is the slow part.
//
// inotify reports a change only for the path that was used, so hard-linked
// files are always rescanned. Writes through a mapping go unreported until the
// file is closed, so the caller handles the files that the job has open. One
// case is missed: an older file is linked into another directory, written
// through that link, and closed. The checkpoint then records its old state, and
// a restart reports it as changed.
//
// Owner:   FilesToSave. The directories are watched until Finish().
// Threads: one at a time.
class DirectoryPrescan {
 public:
  // Call while the job runs. An error here recurs in Finish().
  DirectoryPrescan(std::vector<std::string> directories, std::string left_out);

  // Call once, with the job stopped. Returns the same as ScanDirectories()
  // would, except for open files. Falls back to a full scan if the event queue
  // overflowed or the user's watch limit was reached.
  Result<DirectoryContents> Finish();

 private:
  Status Begin();
  Status Watch(int fd, const std::string& path);
  [[nodiscard]] std::vector<FileStat> StatDirectories() const;
  // Returns false if events were lost.
  bool ReadChanges(std::set<std::string>& changed) const;
  Status RescanPaths(const std::set<std::string>& changed);
  // Returns the other hard links of the files in `changed`.
  [[nodiscard]] std::set<std::string> OtherLinksOf(
      const std::set<std::string>& changed) const;

  std::vector<std::string> directories_;
  std::string left_out_;
  std::vector<FileStat> found_;  // initial state of directories_
  UniqueFd inotify_;             // invalid if changes are not tracked
  std::map<int, std::string> watched_;
  DirectoryContents contents_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_DIRECTORY_PRESCAN_H_
