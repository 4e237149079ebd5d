// The undo log cannot bring back a working directory that is lost as a whole,
// such as a batch system's scratch directory. Checkpoints therefore copy one
// that is likely to be lost, and otherwise let a restart notice the loss.
#ifndef SSI_CHECKPOINT_FILES_WORKING_DIRECTORY_H_
#define SSI_CHECKPOINT_FILES_WORKING_DIRECTORY_H_

#include <string>

#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Whether the checkpoints in `store` are likely to outlive the job's working
// directory, and it is small enough to scan.
bool IsWorthCopying(const Manifest& about, const std::string& store);

// Call once the manifest lists the job's files.
void DescribeWorkingDirectory(Manifest& manifest);

// Whether it is missing, or another directory now.
bool IsWorkingDirectoryReplaced(const Manifest& manifest);
// Returns a file that was lost with it and has no copy, or "".
std::string LostWithWorkingDirectory(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_WORKING_DIRECTORY_H_
