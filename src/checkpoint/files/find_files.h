// The files that a job has open for writing.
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

// Nothing where no regular file has this name.
std::optional<FoundFile> LookAt(const std::string& path);

// In ns; 0 where the file system does not tell.
std::int64_t BirthTime(const std::string& path);

// The path itself, or its nearest ancestor that exists.
std::string ExistingPartOf(std::string path);
// Also a file that is to be created, with its directories.
bool CanBeWritten(const std::string& path);

// Whether descriptor `fd` of `process`, a folder of /proc, was opened to write.
bool IsForWriting(const std::string& process, const std::string& fd);

// The regular files with a name that these processes can write to.
struct WritableFiles {
  std::set<std::string> open;    // by descriptors
  std::set<std::string> memory;  // by shared mappings
};
Result<WritableFiles> FilesOpenForWriting(std::span<const HostPid> processes);

// Whether a file there is memory in truth: /dev/shm.
bool LiesInMemory(const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_FIND_FILES_H_
