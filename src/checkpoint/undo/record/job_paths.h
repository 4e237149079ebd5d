// Resolves the file names in a thread's system calls, and decides which paths
// the undo log covers.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_JOB_PATHS_H_
#define SSI_CHECKPOINT_UNDO_RECORD_JOB_PATHS_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.h"
#include "checkpoint/undo.pb.h"
#include "supervisor/tracer/file_change.h"

namespace ssi::undo {

struct Place {
  std::string path;    // absolute, without symbolic links
  std::string access;  // for this process; it differs for an open file
  bool is_covered = false;
};

class JobPaths {
 public:
  // Everything is covered except `excluded`, the kernel's file systems, ssi's
  // own files, and the private files of a `task`.
  JobPaths(std::vector<std::string> excluded,
           const std::string& working_directory, checkpoint::TaskState task,
           const std::vector<std::string>& logs);

  // No later step depends on these, and many jobs share them.
  [[nodiscard]] bool IsLog(const std::string& path) const;
  [[nodiscard]] bool IsInCache(const std::string& path) const;
  void Describe(SegmentStart& start) const;

  // Fails if the thread can reach a file that this process cannot name.
  [[nodiscard]] Result<Place> Resolve(HostPid thread,
                                      const FileName& name) const;
  [[nodiscard]] Place OfFd(HostPid thread, int fd) const;
  [[nodiscard]] Place At(const std::string& path) const;

 private:
  [[nodiscard]] Result<Place> Walk(HostPid thread, const FileName& name,
                                   const std::string& root) const;
  [[nodiscard]] Place OfProcLink(const std::string& link) const;

  std::vector<std::string> excluded_;
  std::vector<std::string> caches_;
  std::vector<std::string> logs_;
  checkpoint::TaskState task_;
  std::pair<std::uint64_t, std::uint64_t> root_;  // mount id and inode
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_JOB_PATHS_H_
