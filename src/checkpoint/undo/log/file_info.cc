#include "checkpoint/undo/log/file_info.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <xxhash.h>

#include "base/clock.h"
#include "base/container_paths.h"
#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"

namespace ssi::undo {

namespace {

constexpr std::uint64_t kDigestBytes = 64 << 10;

bool IsLinkInProc(const std::string& path) {
  return path.starts_with("/proc/");
}

Result<FileInfo> StatWith(const std::string& path, int flags) {
  struct statx stat {};
  if (::statx(AT_FDCWD, path.c_str(),
              flags | (IsLinkInProc(path) ? 0 : AT_SYMLINK_NOFOLLOW),
              STATX_BASIC_STATS | (MayBeInImage(path) ? 0 : STATX_BTIME),
              &stat) != 0) {
    return FailErrno(errno, "stat {}", path);
  }
  const auto in_nanos = [](const statx_timestamp& time) {
    return InNanos(timespec{time.tv_sec, time.tv_nsec}).count();
  };
  FileInfo info;
  info.set_device(::makedev(stat.stx_dev_major, stat.stx_dev_minor));
  info.set_inode(stat.stx_ino);
  info.set_born_at((stat.stx_mask & STATX_BTIME) != 0 ? in_nanos(stat.stx_btime)
                                                      : 0);
  info.set_mode(stat.stx_mode);
  info.set_owner(stat.stx_uid);
  info.set_group(stat.stx_gid);
  info.set_links(S_ISDIR(stat.stx_mode) ? 1 : stat.stx_nlink);
  info.set_size(stat.stx_size);
  info.set_allocated(stat.stx_blocks * S_BLKSIZE);
  info.set_modified_at(in_nanos(stat.stx_mtime));
  if (S_ISLNK(stat.stx_mode)) {
    info.set_target(TargetOf(path));
  }
  return info;
}

}  // namespace

Result<FileInfo> ReadInfo(const std::string& path) {
  return StatWith(path, AT_STATX_FORCE_SYNC);
}

Result<FileInfo> ReadCachedInfo(const std::string& path) {
  return StatWith(path, AT_STATX_DONT_SYNC);
}

void AddDigest(const std::string& path, FileInfo& info) {
  const std::uint64_t length = std::min(info.size(), kDigestBytes);
  if (const std::string data = ReadPart(path, {0, length});
      data.size() == length) {
    info.set_digest(XXH3_64bits(data.data(), data.size()));
  }
}

void AddXattrs(const Xattrs& xattrs, StoredXattrs& stored) {
  for (const auto& [name, value] : xattrs) {
    Record::Xattr& xattr = *stored.Add();
    xattr.set_name(name);
    xattr.set_value(value);
  }
}

Xattrs XattrsIn(const StoredXattrs& stored) {
  Xattrs xattrs;
  for (const Record::Xattr& xattr : stored) {
    xattrs[xattr.name()] = xattr.value();
  }
  return xattrs;
}

// Device numbers differ between machines.
bool IsSameInode(const FileInfo& one, const FileInfo& other) {
  return one.inode() == other.inode() &&
         ((one.mode() ^ other.mode()) & S_IFMT) == 0 &&
         (one.born_at() == other.born_at() || one.born_at() == 0 ||
          other.born_at() == 0);
}

bool HasVersion(const std::string& path, FileInfo now,
                const FileInfo& version) {
  if (now.size() != version.size()) {
    return false;
  }
  if (version.has_digest() && !now.has_digest() && !path.empty()) {
    AddDigest(path, now);
  }
  if (version.has_digest() && now.has_digest() &&
      (now.digest() != version.digest() || now.size() <= kDigestBytes)) {
    return now.digest() == version.digest();
  }
  return !version.has_modified_at() ||
         now.modified_at() == version.modified_at();
}

}  // namespace ssi::undo
