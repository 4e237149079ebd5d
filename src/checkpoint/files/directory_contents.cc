#include "checkpoint/files/directory_contents.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <memory>
#include <optional>
#include <string_view>

#include <climits>

#include "base/clock.h"
#include "base/mounts.h"
#include "base/path_names.h"
#include "base/unique_fd.h"
#include "checkpoint/files/silly_name.h"
#include "checkpoint/files/sparse_files.h"
#include "fs/shared/marker_files.h"

namespace ssi::checkpoint {

namespace {

// Returns nullopt if the entry is gone.
std::optional<struct statx> StatEntry(int directory, const char* name,
                                      int flags = AT_SYMLINK_NOFOLLOW) {
  struct statx info{};
  if (!StatWithMount(directory, name, flags | AT_NO_AUTOMOUNT,
                     STATX_BASIC_STATS, info)) {
    return std::nullopt;
  }
  return info;
}

bool IsAmong(const StorePaths& store, const struct statx& info) {
  return S_ISDIR(info.stx_mode) &&
         store.HasInode(makedev(info.stx_dev_major, info.stx_dev_minor),
                        info.stx_ino);
}

// Adds the entry `name` of `directory`; `path` is the entry's full path.
void AddEntry(int directory, const char* name, const std::string& path,
              std::uint64_t mount_of_directory, const struct statx& info,
              DirectoryContents& contents) {
  if (S_ISREG(info.stx_mode)) {
    FoundFile file;
    file.path = path;
    file.size = info.stx_size;
    file.modified_at = InNanoseconds(info.stx_mtime);
    file.changed_at = InNanoseconds(info.stx_ctime);
    file.mode = info.stx_mode & 07777U;
    file.inode = info.stx_ino;
    file.holes = HolesOf(file.size, info.stx_blocks);
    file.has_other_paths =
        info.stx_nlink > 1 || info.stx_mnt_id != mount_of_directory;
    contents.files.insert_or_assign(path, std::move(file));
    return;
  }
  OtherEntry entry;
  entry.set_path(path);
  entry.set_mode(info.stx_mode);
  std::array<char, PATH_MAX> target{};
  if (S_ISLNK(info.stx_mode)) {
    ssize_t n = ::readlinkat(directory, name, target.data(), target.size());
    entry.set_target(target.data(), static_cast<std::size_t>(n < 0 ? 0 : n));
  }
  contents.others.insert_or_assign(path, std::move(entry));
}

template <typename Entries>
void RemoveBelow(const std::string& path, Entries& entries) {
  entries.erase(path);
  const std::string begin = path + "/";
  auto at = entries.lower_bound(begin);
  while (at != entries.end() && at->first.starts_with(begin)) {
    at = entries.erase(at);
  }
}

}  // namespace

bool DirectoryWalk::SkipsPath(const std::string& path) const {
  return IsSillyName(path.c_str()) || left_out_.HasName(path) ||
         std::string_view(path)
             .substr(path.rfind('/') + 1)
             .starts_with(kMarkerPrefix);
}

Status DirectoryWalk::AddDirectory(const std::string& directory, int flags,
                                   DirectoryContents& contents,
                                   std::vector<std::string>& below) const {
  SSI_ASSIGN(UniqueFd fd, Open(directory, O_RDONLY | O_DIRECTORY | flags));
  if (on_directory_) {
    SSI_TRY(on_directory_(fd.get(), directory));
  }
  auto own = StatEntry(fd.get(), "", AT_EMPTY_PATH);
  std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(fd.get()),
                                              &::closedir);
  if (!own || !entries) {
    return FailErrno(errno, "{}", directory);
  }
  const int at = fd.Release();  // closedir closes it
  while (const dirent* entry = ::readdir(entries.get())) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") {
      continue;
    }
    std::string path = directory == "/" ? "/" : directory + "/";
    path += name;
    auto info = SkipsPath(path) ? std::nullopt : StatEntry(at, entry->d_name);
    if (!info || IsAmong(left_out_, *info)) {
      continue;
    }
    AddEntry(at, entry->d_name, path, own->stx_mnt_id, *info, contents);
    if (S_ISDIR(info->stx_mode)) {
      below.push_back(std::move(path));
    }
  }
  return {};
}

Status DirectoryWalk::AddBelow(const std::string& directory,
                               DirectoryContents& contents) const {
  std::vector<std::string> below = {directory};
  while (!below.empty()) {
    const std::string next = std::move(below.back());
    below.pop_back();
    auto added = AddDirectory(next, O_NOFOLLOW, contents, below);
    const int why = added ? 0 : added.error().sys_errno;
    const bool gone =
        why == ENOENT || why == ENOTDIR || why == ELOOP || why == EACCES;
    if (!added && !gone) {
      return added;
    }
  }
  return {};
}

Status DirectoryWalk::AddAll(const std::vector<std::string>& directories,
                             DirectoryContents& contents) const {
  for (const auto& directory : directories) {
    if (contents.others.contains(directory)) {
      continue;  // already scanned as a subdirectory
    }
    std::vector<std::string> below;
    auto added = AddDirectory(directory, 0, contents, below);
    if (!added && added.error().sys_errno != EACCES) {
      return added;
    }
    for (const auto& one : below) {
      SSI_TRY(AddBelow(one, contents));
    }
  }
  return {};
}

Status DirectoryWalk::RescanPath(const std::string& path,
                                 DirectoryContents& contents) const {
  if (SkipsPath(path)) {
    return {};
  }
  RemoveBelow(path, contents.files);
  RemoveBelow(path, contents.others);
  auto info = StatEntry(AT_FDCWD, path.c_str());
  auto directory = StatEntry(AT_FDCWD, DirectoryOf(path).c_str(), 0);
  if (!info || !directory || IsAmong(left_out_, *info)) {
    return {};
  }
  AddEntry(AT_FDCWD, path.c_str(), path, directory->stx_mnt_id, *info,
           contents);
  return S_ISDIR(info->stx_mode) ? AddBelow(path, contents) : Status();
}

Result<DirectoryContents> ScanDirectories(
    const std::vector<std::string>& directories, const std::string& left_out) {
  DirectoryContents contents;
  SSI_TRY(DirectoryWalk(left_out).AddAll(directories, contents));
  return contents;
}

}  // namespace ssi::checkpoint
