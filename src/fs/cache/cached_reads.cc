#include "fs/cache/cached_reads.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "proto/session_frames.h"
#include "supervisor/call_payload.h"
#include "supervisor/file_use.h"

namespace ssi {

namespace {

// Bounds the checks before each reply.
constexpr std::size_t kMaxCachedPerProcess = 256;

// By its name, since reading its header could wait for a file server.
bool IsSharedLibrary(std::string_view path) {
  path.remove_prefix(path.rfind('/') + 1);
  return path.ends_with(".so") || path.contains(".so.");
}

bool IsUsersOwnFile(const std::string& link) {
  struct stat info {};
  return ::stat(link.c_str(), &info) == 0 && info.st_uid == ::geteuid();
}

// Whether the next read would come from the disk or the server.
bool BypassesPageCache(supervisor::FileUse use, int nr, const CallArgs& args) {
  return nr == SYS_fadvise64 ? static_cast<int>(args[3]) == POSIX_FADV_DONTNEED
                             : use == supervisor::FileUse::kSetsFlags &&
                                   (args[2] & O_DIRECT) != 0;
}

}  // namespace

SlowCause CachedReads::Add(SharedFile& file, const FileSystemType& type) {
  if (IsSharedLibrary(file.path)) {
    return SlowCause::kLibrary;  // about to be mapped, which needs the real
                                 // file
  }
  if (files_.size() >= kMaxCachedPerProcess) {
    return SlowCause::kCannotWatch;
  }
  const bool is_on_nfs = type.Has(FileSystemType::kCloseToOpen);
  const std::string link = FdPath(pid_, file.fds[0]);
  const bool hides_writers = is_on_nfs || !IsUsersOwnFile(link);
  if (hides_writers && std::ranges::any_of(write_behind_fds_, [&](int fd) {
        const FdInfo info = FdInfo::Read(pid_, fd);
        return info.IsWritable() && info.inode == file.inode;
      })) {
    return SlowCause::kMayChange;
  }
  auto handle = cache_->Acquire(link, type);
  if (!handle) {
    return handle.error();
  }
  file.version = handle->version->number();
  file.cached_size = handle->version->identity().size;
  files_.push_back({*std::move(handle), file.fds[0], file.inode, is_on_nfs,
                    file.fds.size() > 1});
  return SlowCause::kNone;
}

std::vector<std::byte> CachedReads::FirstBytes() const {
  constexpr std::size_t kMaxSize = 32 << 10;
  const File& file = files_.back();
  if (!file.handle.is_new || file.is_on_nfs) {
    return {};
  }
  std::vector<std::byte> bytes(kMaxSize);
  const iovec part{bytes.data(), bytes.size()};
  ssize_t size = ::preadv2(file.handle.fd->get(), &part, 1, 0, RWF_NOWAIT);
  if (size < 0 && errno == EOPNOTSUPP) {  // tmpfs: all data is in memory
    size = ::preadv2(file.handle.fd->get(), &part, 1, 0, 0);
  }
  bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return bytes;
}

// On NFS a file is cached even while it is open for writing, so a read could
// overtake the process's own write.
void CachedReads::BeforeWriteBehind(int fd) {
  write_behind_fds_.insert(fd);
  const auto inode = files_.empty() ? std::nullopt : InodeOf(fd);
  for (const File& file : files_) {
    if (file.is_on_nfs && file.inode == inode) {
      cache_->Invalidate(*file.handle.version);
    }
  }
}

void CachedReads::Check() const {
  if (cache_ == nullptr || !cache_->NeedsChecks()) {
    return;
  }
  const auto is_writable_shared_memory = [](const MappedFile* file) {
    return file->at_home && !file->shared;
  };
  if (std::ranges::any_of(mapped_.All(), is_writable_shared_memory)) {
    cache_->CheckAll();
    return;
  }
  for (const File& file : files_) {
    cache_->Check(*file.handle.version);
  }
}

// ---- closing ----------------------------------------------------------------

// The node stops using an fd before it forwards its close. Closing ours first
// leaves the last close, which waits for an NFS server, to the stand-in. A dup2
// can fail, so its effect is looked up afterwards.
void CachedReads::BeforeCall(std::uint64_t id,
                             std::span<const std::byte> payload) {
  const std::int32_t thread = proto::session::ThreadOfCall(id);
  if (replacing_.erase(thread) != 0) {
    DropClosed();
  }
  if (files_.empty()) {
    return;
  }
  const auto request = supervisor::DecodeRequest(payload);
  if (!request) {
    return;
  }
  const auto& head = request->head;
  const auto call =
      supervisor::FileCallOf(static_cast<int>(head.nr), head.args);
  if (call.use == supervisor::FileUse::kCloses &&
      (head.nr == SYS_close || head.args[2] == 0 ||
       head.args[2] == CLOSE_RANGE_UNSHARE)) {
    Close(call.number, call.other);
  } else if (call.use == supervisor::FileUse::kCopies) {
    for (File& file : files_) {
      file.has_duplicates |= file.fd == call.number;
      if (file.fd == call.other) {
        replacing_.insert(thread);
      }
    }
  } else if (BypassesPageCache(call.use, static_cast<int>(head.nr),
                               head.args)) {
    const auto inode = InodeOf(call.number);
    for (const File& file : files_) {
      if (file.inode == inode && (head.nr != SYS_fadvise64 || file.is_on_nfs)) {
        cache_->Invalidate(*file.handle.version);
      }
    }
  }
}

std::optional<std::uint64_t> CachedReads::InodeOf(int fd) const {
  const auto inode = FdInfo::Read(pid_, fd).inode;
  return inode ? inode : FdInfo::Read(LivingThread(pid_), fd).inode;
}

// Moves `file` to a duplicate outside this range of fds, or marks it closed.
void CachedReads::FindDuplicate(File& file, int first, int last) const {
  const auto fds = file.has_duplicates ? DescriptorsOf(LivingThread(pid_))
                                       : std::vector<int>();
  if (file.has_duplicates && fds.empty()) {
    return;  // the listing has failed
  }
  const auto found = std::ranges::find_if(fds, [&](int fd) {
    return (fd < first || fd > last) && InodeOf(fd) == file.inode;
  });
  file.fd = found == fds.end() ? -1 : *found;
}

void CachedReads::Close(int first, int last) {
  for (File& file : files_) {
    if (first <= file.fd && file.fd <= last) {
      FindDuplicate(file, first, last);
    }
  }
  std::erase_if(files_, [](const File& file) { return file.fd < 0; });
}

void CachedReads::DropClosed() {
  for (File& file : files_) {
    if (InodeOf(file.fd) != file.inode) {
      file.has_duplicates = true;  // confirm it with a listing
      FindDuplicate(file, -1, -1);
    }
  }
  std::erase_if(files_, [](const File& file) { return file.fd < 0; });
}

void CachedReads::Clear() {
  files_.clear();
  write_behind_fds_.clear();
  replacing_.clear();
}

}  // namespace ssi
