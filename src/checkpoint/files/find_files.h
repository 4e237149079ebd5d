// Finds the files that a job has open or mapped for writing (through /proc),
// and provides small stat(2) helpers. Used by SaveFiles, by the rest of this
// directory, and by the relay when it plans a restart.
#ifndef SSI_CHECKPOINT_FILES_FIND_FILES_H_
#define SSI_CHECKPOINT_FILES_FIND_FILES_H_

#include <optional>
#include <set>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/files/job_files.h"

namespace ssi::checkpoint {

// Returns nullopt unless `path` is a regular file.
std::optional<FoundFile> StatRegularFile(const std::string& path);

// In ns; 0 if the file system has no birth times.
std::int64_t BirthTime(const std::string& path);

// The path itself, or its nearest ancestor that exists.
std::string ExistingPartOf(std::string path);
// Whether `path` is writable, or can be created along with its directories.
bool CanBeWritten(const std::string& path);

// The paths of the regular files that a set of processes can write to.
struct WritableFiles {
  std::set<std::string> open;    // through fds
  std::set<std::string> memory;  // through shared mappings
};
Result<WritableFiles> FilesOpenForWriting(std::span<const HostPid> processes);

// Whether `path` is on a tmpfs, such as /dev/shm.
bool IsOnTmpfs(const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_FIND_FILES_H_
