#include "checkpoint/memory/queued_files.h"

#include <sys/sysmacros.h>

#include <algorithm>
#include <set>
#include <utility>

#include "checkpoint/objects/job_fds.h"
#include "checkpoint/sockets/queued_fds.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

using InodeSet = std::set<std::pair<dev_t, std::uint64_t>>;

InodeSet MappedButNotOpen(const std::vector<ProcessFacts>& job) {
  InodeSet files;
  for (const ProcessFacts& process : job) {
    for (const Vma& area : process.areas) {
      if (area.Deleted()) {
        files.emplace(::makedev(area.device_major, area.device_minor),
                      area.inode);
      }
    }
  }
  for (const ProcessFacts& process : job) {
    for (const OpenFile& file : process.files) {
      files.erase({file.file_system, file.inode});
    }
  }
  return files;
}

// An fd that cannot be examined may be any file, as in a queued socket.
Result<bool> MayHaveQueued(const UniqueFd& socket, const InodeSet& files) {
  SSI_ASSIGN(const QueuedFds queued, PeekQueuedFds(socket));
  return queued.duplicates.size() < CountQueuedFds(socket) ||
         std::ranges::any_of(queued.duplicates, [&files](const UniqueFd& fd) {
           const auto file = StatFile(fd.get());
           return !file || files.contains({file->file_system, file->inode}) ||
                  CountQueuedFds(fd) > 0;
         });
}

}  // namespace

Status CheckNoMappedFileIsQueued(const std::vector<ProcessFacts>& job) {
  const InodeSet files = MappedButNotOpen(job);
  if (files.empty()) {
    return {};
  }
  std::set<std::uint64_t> sockets;
  for (const ProcessFacts& process : job) {
    for (const OpenFile& file : process.files) {
      if (!S_ISSOCK(file.mode) || !sockets.insert(file.inode).second) {
        continue;
      }
      const JobFd fd{process.pid, file};
      SSI_ASSIGN(const UniqueFd socket, DuplicateJobFd(fd.Location()));
      SSI_ASSIGN(const bool may_have, MayHaveQueued(socket, files));
      if (may_have) {
        return RefuseProcess(
            process.pid,
            "has yet to receive a file descriptor, which may refer to the "
            "job's mapped memory; try again later");
      }
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
