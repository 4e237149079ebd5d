// CRIU restores a file that was opened with O_TMPFILE as an unlinked one, to
// which linkat(2) cannot give a name. This replaces it with a real one, unless
// it is mapped, locked or open twice.
#ifndef SSI_CHECKPOINT_OBJECTS_UNNAMED_FILES_H_
#define SSI_CHECKPOINT_OBJECTS_UNNAMED_FILES_H_

#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

void SaveUnnamedFiles(const JobFds& fds, KernelObjects& objects);

Status RestoreUnnamedFiles(const JobFds& fds, const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_UNNAMED_FILES_H_
