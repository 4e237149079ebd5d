#include "files/home/file_leases.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <set>
#include <string>
#include <string_view>

#include "base/fd_reserve.h"
#include "base/file_system_types.h"
#include "files/home/open_files.h"
#include "fs/file_stat.h"
#include "process/procfs/proc_files.h"
#include "proto/session_frames.h"
#include "stand_in/file_versions.h"

namespace ssi {

namespace {

// This many bytes are sent along with the lease.
constexpr std::size_t kFirstBytes = 32 << 10;
// Each lease uses one of the supervisor's fds.
constexpr std::size_t kMaxLeases = 256;
// At the limit, scan for closed files only once in this many opens.
constexpr int kScanInterval = 1024;

// Whether no process has the file open for writing. This cannot be tested for
// other users' files, which must instead have been unchanged for a while.
bool HasNoWriters(const UniqueFd& file) {
  if (const auto open = IsOpenToWrite(file)) {
    return !*open;
  }
  constexpr std::time_t kMinAgeSeconds = 3600;
  struct stat info {};
  return ::fstat(file.get(), &info) == 0 &&
         std::max(info.st_mtime, info.st_ctime) + kMinAgeSeconds <
             std::time(nullptr);
}

// Reads as much of the start of the file as is in the page cache.
std::size_t ReadBegin(const UniqueFd& file, std::span<std::byte> room) {
  iovec part{room.data(), room.size()};
  ssize_t size = ::preadv2(file.get(), &part, 1, 0, RWF_NOWAIT);
  if (size < 0 && errno == EOPNOTSUPP) {  // tmpfs: all data is in memory
    size = ::preadv2(file.get(), &part, 1, 0, 0);
  }
  return static_cast<std::size_t>(std::max<ssize_t>(size, 0));
}

}  // namespace

bool FileLeases::Grant(HostPid pid, SharedFile& file) {
  if (files_.size() >= kMaxLeases) {
    if (refused_++ % kScanInterval != 0) {
      return false;
    }
    const std::size_t before = files_.size();
    DropClosed(pid);
    if (files_.size() < before) {
      refused_ = 0;
    }
  }
  // Reopen the file: a duplicate would keep the program's open file description
  // alive.
  auto own = Open(FdPath(pid, file.fds[0]), O_RDONLY | O_NONBLOCK | O_NOCTTY);
  const auto now = IdentifyFile(own ? own->get() : -1);
  if (!now || files_.size() >= kMaxLeases || !CheckDescriptorHeadroom()) {
    return false;
  }
  file.leased_size = now->size;
  for (const auto& [lease_id, known] : files_) {
    if (known.identity == *now && !known.over) {
      file.lease = lease_id;
      return true;
    }
  }
  const std::uint32_t lease_id = FileVersions::NewNumber();
  auto watched = watch_.Watch(
      *own, [this, lease_id](FileWatch::What what) { OnUse(lease_id, what); });
  // An ELF file is about to be mapped, which needs the real file.
  if (!watched || !HasNoWriters(*own) || IsElf(*own)) {
    return false;
  }
  files_[lease_id] = {std::make_shared<const UniqueFd>(*std::move(own)), *now,
                      *std::move(watched)};
  file.lease = lease_id;
  return true;
}

void FileLeases::DropClosed(HostPid pid) {
  if (files_.empty()) {
    return;
  }
  std::set<std::pair<dev_t, ino_t>> open;
  for (int fd : DescriptorsOf(pid)) {
    struct stat info {};
    if (::stat(FdPath(pid, fd).c_str(), &info) == 0) {
      open.emplace(info.st_dev, info.st_ino);
    }
  }
  std::erase_if(files_, [&open](const auto& entry) {
    const FileIdentity& file = entry.second.identity;
    // With no descriptor at all, the listing has failed.
    return !open.empty() && !open.contains({file.device, file.inode});
  });
}

void FileLeases::SendFirstBytes(const SharedFile& file) {
  std::array<std::byte, kFirstBytes> room;  // NOLINT: the kernel fills it
  const std::size_t size = ReadBegin(*files_.at(file.lease).descriptor, room);
  send_(proto::session::kLeaseBegin, file.lease, std::span(room).first(size));
}

ExportedFile FileLeases::FindExported(std::uint32_t lease_id) const {
  const auto found = files_.find(lease_id);
  return found == files_.end()
             ? ExportedFile()
             : ExportedFile{found->second.descriptor, found->second.identity};
}

void FileLeases::ResendRevocations() {
  for (const auto& [lease_id, file] : files_) {
    if (file.over) {
      send_(proto::session::kLeaseRevoked, lease_id, {});
    }
  }
}

void FileLeases::OnUse(std::uint32_t lease_id, FileWatch::What what) {
  auto found = files_.find(lease_id);
  if (found == files_.end() || found->second.over) {
    return;
  }
  if (what == FileWatch::What::kWritten ||
      !HasNoWriters(*found->second.descriptor)) {
    found->second.over = true;
    send_(proto::session::kLeaseRevoked, lease_id, {});
  }
}

}  // namespace ssi
