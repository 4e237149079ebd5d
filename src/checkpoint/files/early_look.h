#ifndef SSI_CHECKPOINT_FILES_EARLY_LOOK_H_
#define SSI_CHECKPOINT_FILES_EARLY_LOOK_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/files/directory_contents.h"
#include "fs/look_at_file.h"

namespace ssi::checkpoint {

// A job's folders, looked through while it runs, so that little is left to do
// while it stands still.
//
// The kernel tells what changes after that (inotify(7); fanotify(7) gives users
// nothing more). Times would not do: to compare them is to look at every file
// again, which is what lasts. A change is told of the name that was used alone,
// so files with several names are looked at again; as memory a file changes in
// silence, until it is closed: who saves a job knows what that has open.
// Unnoticed stays one thing: an older file that gets a name in another folder,
// is written by it, and is closed. The checkpoint then knows it as it was, and
// a restart says that it was changed.
//
// Owner:   who takes a checkpoint. Folders are watched until Finish().
// Threads: one at a time.
class EarlyLook {
 public:
  // While the job runs. An error here shows again in Finish().
  EarlyLook(std::vector<std::string> directories, std::string left_out);

  // Once, while it stands still: as LookThrough() would find it now, but for
  // files that are open. Where more has changed than the kernel keeps in mind,
  // or the user may not watch so many folders, all is looked at again.
  Result<DirectoryContents> Finish();

 private:
  Status Begin();
  Status Watch(int fd, const std::string& path);
  [[nodiscard]] std::vector<FileLook> LookAtDirectories() const;
  // False where not all changes are known.
  bool ReadChanges(std::set<std::string>& changed) const;
  Status LookAgainAt(const std::set<std::string>& changed);
  // Other names of files that have got new ones.
  [[nodiscard]] std::set<std::string> OtherNamesOf(
      const std::set<std::string>& changed) const;

  std::vector<std::string> directories_;
  std::string left_out_;
  std::vector<FileLook> found_;  // directories_, as they were
  UniqueFd inotify_;             // not valid: changes are not known
  std::map<int, std::string> watched_;
  DirectoryContents contents_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_EARLY_LOOK_H_
