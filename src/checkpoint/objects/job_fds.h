// Lists the file descriptors of a stopped job, and duplicates them with
// pidfd_getfd(2). Used by the code that saves and restores the kernel objects
// that CRIU gets wrong (kernel_objects.h).
#ifndef SSI_CHECKPOINT_OBJECTS_JOB_FDS_H_
#define SSI_CHECKPOINT_OBJECTS_JOB_FDS_H_

#include <span>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/processes/process_facts.h"

namespace ssi::checkpoint {

struct JobFd {
  HostPid pid{};
  OpenFile file;

  [[nodiscard]] FdLocation Location() const;
  [[nodiscard]] bool IsSameInode(const JobFd& other) const {
    return file.inode == other.file.inode &&
           file.file_system == other.file.file_system;
  }
  [[nodiscard]] bool SharesDescription(const JobFd& other) const;
};
using JobFds = std::vector<JobFd>;

// Skips zombies.
Result<JobFds> ReadJobFds(std::span<const HostPid> processes);

// Returns one fd for each open file description that `is_selected` accepts.
JobFds DistinctFds(const JobFds& fds, bool (*is_selected)(const OpenFile&));

// The duplicate shares the open file description with the job.
Result<UniqueFd> DuplicateJobFd(const FdLocation& location);

// Whether poll(2) reports `event` for `fd` right now.
bool HasPollEvent(const UniqueFd& fd, short event);

// Returns the error "process 17 (psql) WORDS", for a job that cannot be saved.
std::unexpected<Error> RefuseProcess(HostPid pid, std::string_view words);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_JOB_FDS_H_
