#include "process/descriptors/file_descriptions.h"

#include <linux/kcmp.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "base/unique_fd.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

std::int64_t SeekIn(HeldDescriptor file, std::int64_t offset, int whence) {
  auto process = PidFdOpen(Raw(file.process));
  auto opened = process ? PidFdGetFd(process->get(), file.number)
                        : std::unexpected(process.error());
  return opened ? ::lseek(opened->get(), offset, whence) : -1;
}

}  // namespace

bool MayShareDescription(HeldDescriptor one, HeldDescriptor other) {
  const long order = ::syscall(SYS_kcmp, Raw(one.process), Raw(other.process),
                               KCMP_FILE, one.number, other.number);
  // A process or fd that has disappeared shares nothing.
  return order == 0 || (order < 0 && errno != ESRCH && errno != EBADF);
}

bool HasPrivateFdTable(HostPid process) {
  auto has_it = [process](pid_t other) {
    return other == Raw(process) ||
           ::syscall(SYS_kcmp, Raw(process), other, KCMP_FILES, 0, 0) == 0;
  };
  const auto threads = ThreadsOf(process);
  return threads &&
         std::ranges::all_of(*threads, has_it,
                             [](HostPid thread) { return Raw(thread); }) &&
         !has_it(ParentOf(process)) &&
         std::ranges::none_of(ChildrenOf(Raw(process)), has_it);
}

void SetPosition(HeldDescriptor file, std::int64_t position) {
  // FUSE appends and maps by the size that it last saw, and another node may
  // have changed that.
  const std::string link = FdPath(file.process, file.number);
  struct stat info {};
  (void)::stat(link.c_str(), &info);
  SeekIn(file, position, SEEK_SET);
}

std::optional<std::int64_t> AwaitPosition(HeldDescriptor file) {
  const std::int64_t position = SeekIn(file, 0, SEEK_CUR);
  return position >= 0 ? std::optional(position) : std::nullopt;
}

}  // namespace ssi
