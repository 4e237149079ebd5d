#include "process/memory/untracked_writes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>

#include "base/file_system_types.h"
#include "base/files.h"
#include "base/mounts.h"
#include "process/kernel.h"
#include "process/memory/memory_runs.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// Two kinds of files are on no listed mount, and are known to be buffered:
// memfds, and those of a guest's own FUSE mount, whose names are numbers.
bool IsUnlistedAndBuffered(const std::string& name) {
  const std::string first_word = name.substr(0, name.find(' '));
  return name.starts_with("/memfd:") ||
         (name.starts_with('/') &&
          ParseNumber<std::uint64_t>(first_word.substr(1)));
}

bool MayPin(HostPid pid, int fd, const Mounts& mounts) {
  const FdInfo info = FdInfo::Read(pid, fd);
  if (!info.IsReadable()) {
    return false;
  }
  if ((info.flags & O_DIRECT) != 0) {
    return true;
  }
  const auto mount = mounts.find(info.mount);
  if (mount == mounts.end() ? IsUnlistedAndBuffered(FdTarget(pid, fd))
                            : FindFileSystemType(mount->second.type)
                                  .Has(FileSystemType::kCopiesReads)) {
    return false;
  }
  struct statx file {};
  return ::statx(AT_FDCWD, FdPath(pid, fd).c_str(), AT_STATX_DONT_SYNC,
                 STATX_TYPE, &file) != 0 ||
         S_ISREG(file.stx_mode);
}

// Returns the buffers of the thread's current read, or nullopt if unknown.
std::optional<std::vector<iovec>> ReadBuffersOf(HostPid thread) {
  const auto call = ReadThreadCall(thread);
  if (call && call->running) {
    return std::nullopt;
  }
  std::vector<iovec> buffers;
  if (!call) {
    return buffers;  // the thread has exited
  }
  if (call->number == SYS_read || call->number == SYS_pread64) {
    buffers.push_back({reinterpret_cast<void*>(call->args[1]), call->args[2]});
  } else if (call->number == SYS_readv || call->number == SYS_preadv ||
             call->number == SYS_preadv2) {
    buffers.resize(std::min<std::uint64_t>(call->args[2], UIO_MAXIOV));
    if (!ReadMemory(thread, RemoteAddr{call->args[1]},
                    std::as_writable_bytes(std::span(buffers)))) {
      return std::nullopt;
    }
  }
  return buffers;
}

}  // namespace

std::shared_mutex& WriteProtectLock() {
  static std::shared_mutex lock;
  return lock;
}

bool MayPinReadBuffers(HostPid pid) {
  const HostPid living = LivingThread(pid);
  // A guest's files were opened in its supervisor's mount namespace.
  Mounts mounts = ReadMounts().value_or(Mounts());
  mounts.merge(ParseMounts(ReadProc(living, "mountinfo").value_or("")));
  return std::ranges::any_of(DescriptorsOf(living), [&](int fd) {
    return MayPin(living, fd, mounts);
  });
}

std::optional<std::vector<MemoryRun>> PinnedPages(HostPid pid) {
  constexpr std::uint64_t kMaxRead = std::uint64_t{1} << 31;  // read(2)
  std::vector<MemoryRun> pages;
  if (!MayPinReadBuffers(pid)) {
    return pages;
  }
  for (const HostPid thread : ThreadsOf(pid).value_or(std::vector<HostPid>())) {
    const auto buffers = ReadBuffersOf(thread);
    if (!buffers) {
      return std::nullopt;
    }
    for (const iovec& buffer : *buffers) {
      const auto address = reinterpret_cast<std::uint64_t>(buffer.iov_base);
      const std::uint64_t begin = PageDown(address);
      const std::uint64_t end =
          PageUp(address + std::min<std::uint64_t>(buffer.iov_len, kMaxRead));
      if (begin < end) {
        pages = UniteRuns(pages, {{begin, end - begin}});
      }
    }
  }
  return pages;
}

}  // namespace ssi
