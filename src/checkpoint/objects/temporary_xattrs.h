// Saves the extended attributes of the files that a restart recreates from
// their contents: unlinked ones, and those in the job's temporary directory.
#ifndef SSI_CHECKPOINT_OBJECTS_TEMPORARY_XATTRS_H_
#define SSI_CHECKPOINT_OBJECTS_TEMPORARY_XATTRS_H_

#include "checkpoint/objects/job_fds.h"

namespace ssi::checkpoint {

// `directory` is empty if the job has none of its own.
void SaveTemporaryXattrs(const JobFds& fds, const std::string& directory,
                         KernelObjects& objects);

Status RestoreTemporaryXattrs(const KernelObjects& objects);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_TEMPORARY_XATTRS_H_
