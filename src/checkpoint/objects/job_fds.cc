#include "checkpoint/objects/job_fds.h"

#include <poll.h>

#include <algorithm>
#include <map>
#include <utility>

#include "checkpoint/processes/held_process.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

FdLocation JobFd::Location() const {
  FdLocation location;
  location.set_pid(Raw(pid));
  location.set_fd(file.fd);
  return location;
}

bool JobFd::SharesDescription(const JobFd& other) const {
  return IsSameInode(other) && file.name == other.file.name &&
         MayShareDescription({pid, file.fd}, {other.pid, other.file.fd});
}

Result<JobFds> ReadJobFds(std::span<const HostPid> processes) {
  JobFds fds;
  for (const HostPid pid : processes) {
    if (HasExited(pid)) {
      continue;
    }
    SSI_ASSIGN(auto files, ReadOpenFiles(pid));
    for (OpenFile& file : files) {
      fds.push_back({pid, std::move(file)});
    }
  }
  return fds;
}

JobFds DistinctFds(const JobFds& fds, bool (*is_selected)(const OpenFile&)) {
  JobFds distinct;
  std::map<std::uint64_t, std::vector<const JobFd*>> by_inode;
  for (const JobFd& fd : fds) {
    if (is_selected(fd.file) &&
        std::ranges::none_of(by_inode[fd.file.inode],
                             [&fd](const JobFd* known) {
                               return known->SharesDescription(fd);
                             })) {
      by_inode[fd.file.inode].push_back(&fd);
      distinct.push_back(fd);
    }
  }
  return distinct;
}

Result<UniqueFd> DuplicateJobFd(const FdLocation& location) {
  return CopyFdOfStopped(HostPid{location.pid()}, location.fd());
}

bool HasPollEvent(const UniqueFd& fd, short event) {
  pollfd polled{fd.get(), event, 0};
  return ::poll(&polled, 1, 0) > 0 && (polled.revents & event) != 0;
}

std::unexpected<Error> RefuseProcess(HostPid pid, std::string_view words) {
  return Fail(ErrorCode::kUnsupported, "process {} ({}) {}", Raw(pid),
              ReadThreadName(pid).value_or("?"), words);
}

}  // namespace ssi::checkpoint
