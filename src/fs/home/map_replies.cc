#include "fs/home/map_replies.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cerrno>

#include <fmt/format.h>

#include "base/fd_reserve.h"
#include "fs/shared/file_stat.h"
#include "migration/image_wire.h"
#include "process/kernel.h"

namespace ssi {

namespace {

// FUSE refuses that for a file that bypasses the page cache, as most do in
// `ssictl mount`. A process with such a mapping could not return home.
bool RefusesSharedMapping(const UniqueFd& fd) {
  void* probe = ::mmap(nullptr, kPageSize, PROT_READ, MAP_SHARED, fd.get(), 0);
  if (probe == MAP_FAILED) {
    return errno == ENODEV;
  }
  ::munmap(probe, kPageSize);
  return false;
}

// Returns true if `reply` is already complete: it holds the result that mmap(2)
// gives for such an fd on any node, or the reason why only home can map it.
bool AnswersAtOnce(const UniqueFd& fd, const struct stat& info,
                   const wire::MapFileRequest& request,
                   wire::MapFileReply& reply) {
  bool shared = request.shared();
  int flags = ::fcntl(fd.get(), F_GETFL);
  if ((flags & O_PATH) != 0) {
    reply.set_error(EBADF);
    return true;
  }
  if ((flags & O_ACCMODE) == O_WRONLY) {
    reply.set_error(EACCES);
    return true;
  }
  if (S_ISDIR(info.st_mode) || S_ISFIFO(info.st_mode) ||
      S_ISSOCK(info.st_mode)) {
    reply.set_error(ENODEV);
    return true;
  }
  const dev_t kZero = makedev(1, 5);  // null(4)
  if (S_ISCHR(info.st_mode) && info.st_rdev == kZero && !shared) {
    reply.set_zero(true);
    return true;
  }
  if (!S_ISREG(info.st_mode)) {
    reply.set_come_home("special files can only be mapped at home");
    return true;
  }
  struct statfs system {};
  if (::fstatfs(fd.get(), &system) == 0 &&
      static_cast<std::uint64_t>(system.f_type) == HUGETLBFS_MAGIC) {
    reply.set_come_home("huge pages that were reserved at home (hugetlbfs)");
    return true;
  }
  if (shared && system.f_type == FUSE_SUPER_MAGIC && RefusesSharedMapping(fd)) {
    reply.set_error(ENODEV);
    return true;
  }
  if (shared && (flags & O_ACCMODE) != O_RDONLY) {
    reply.set_come_home("shared memory must be mapped at home");
    return true;
  }
  // Data that the process appends must appear in the mapping (movable.cc).
  if ((flags & O_ACCMODE) == O_RDWR &&
      request.offset() + request.size() >
          PageUp(static_cast<std::uint64_t>(info.st_size))) {
    reply.set_come_home("it maps past the end of a file that it can extend");
    return true;
  }
  return false;
}

wire::MapFileReply DescribeToMap(HostPid pid,
                                 const wire::MapFileRequest& request,
                                 MappedFiles& files, HashCache& hashes) {
  wire::MapFileReply reply;
  if (const Status room = CheckDescriptorHeadroom(); !room) {
    reply.set_come_home(room.error().message);
    return reply;
  }
  auto pid_fd = PidFdOpen(Raw(pid));
  auto fd = pid_fd ? PidFdGetFd(pid_fd->get(), request.fd())
                   : Result<UniqueFd>(std::unexpected(pid_fd.error()));
  struct stat info {};
  if (!fd && fd.error().sys_errno != EBADF) {
    reply.set_come_home(fd.error().message);  // not the program's error
    return reply;
  }
  if (!fd) {
    reply.set_error(EBADF);
    return reply;
  }
  if (::fstat(fd->get(), &info) != 0) {
    reply.set_come_home("it maps a file that only the process can access");
    return reply;
  }
  if (AnswersAtOnce(*fd, info, request, reply)) {
    return reply;
  }
  std::string link = fmt::format("/proc/self/fd/{}", fd->get());
  const std::string path = FileView(pid).PathInside(TargetOf(link));
  // Reopen the file: a duplicate would keep the program's open file description
  // alive, and with it its locks (flock(2)).
  if (auto own = Open(link, O_RDONLY | O_NONBLOCK)) {
    fd = std::move(own);
  }
  auto id = files.Add(*std::move(fd), path, request.shared());
  if (!id) {
    reply.set_come_home(id.error().message);
    return reply;
  }
  constexpr std::uint64_t kMaxHashedBytes = std::uint64_t{64} << 20;
  files.LearnHash(*id, hashes, kMaxHashedBytes);
  migration::FileToWire(*files.Get(*id), *reply.mutable_file());
  return reply;
}

}  // namespace

wire::MapFileReply ReplyToMap(HostPid pid, const wire::MapFileRequest& request,
                              MappedFiles& files, HashCache& hashes) {
  wire::MapFileReply reply = DescribeToMap(pid, request, files, hashes);
  reply.set_id(request.id());
  return reply;
}

}  // namespace ssi
