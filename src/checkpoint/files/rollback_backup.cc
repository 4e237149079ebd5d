#include "checkpoint/files/rollback_backup.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>

#include <fmt/format.h>

#include "base/path_names.h"
#include "base/paths.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/store/directories.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

std::string RollbackBackup::RootFor(const std::string& checkpoints) {
  return checkpoints.substr(0, checkpoints.find_last_not_of('/') + 1) +
         ".rolled-back";
}

Status RollbackBackup::MakeDirectory() {
  const std::string inside = checkpoints_ + "/rolled-back";
  std::string root = RootFor(checkpoints_);
  if (MakeMissingDirectories(root) && CheckPrivateDir(root)) {
    (void)!::symlink(root.c_str(), inside.c_str());
  } else {
    root = inside;
    SSI_TRY(MakeMissingDirectories(root));
  }
  for (int i = 1; directory_.empty(); ++i) {
    std::string next = fmt::format("{}/{}", root, i);
    if (::mkdir(next.c_str(), 0700) == 0) {
      directory_ = std::move(next);
    } else if (errno != EEXIST) {
      return FailErrno(errno, "create {}", next);
    }
  }
  return {};
}

Result<std::string> RollbackBackup::BackupPathFor(const std::string& path,
                                                  bool is_continued) {
  if (directory_.empty()) {
    SSI_TRY(MakeDirectory());
  }
  SSI_TRY(MakeMissingDirectories(DirectoryOf(directory_ + path)));
  std::string unused = directory_ + path;
  for (struct stat info{};
       !is_continued && ::lstat(unused.c_str(), &info) == 0;) {
    unused += '~';
  }
  return unused;
}

Status RollbackBackup::Move(const std::string& path) {
  SSI_ASSIGN(const std::string to, BackupPathFor(path));
  // A hard-linked file is copied, or it could still change through other links.
  struct stat info{};
  if (::lstat(path.c_str(), &info) == 0 && info.st_nlink == 1 &&
      std::rename(path.c_str(), to.c_str()) == 0) {
    return {};
  }
  SSI_TRY(Copy(path));
  return ::unlink(path.c_str()) == 0 ? Status()
                                     : FailErrno(errno, "remove {}", path);
}

Status RollbackBackup::Copy(const std::string& path) {
  SSI_ASSIGN(const std::string to, BackupPathFor(path));
  if (const std::string target = TargetOf(path); target.empty()) {
    SSI_TRY(CopyFile(path, to, CopyMethod::kCopied, Durability::kSynced));
  } else if (::symlink(target.c_str(), to.c_str()) != 0) {
    return FailErrno(errno, "create {}", to);
  }
  return SyncNameOf(to);
}

Status RollbackBackup::CopyPart(const std::string& path, std::uint64_t at,
                                std::uint64_t end) {
  SSI_ASSIGN(const std::string to, BackupPathFor(path, /*is_continued=*/true));
  SSI_TRY(AppendPart(path, at, end, to, Durability::kSynced));
  return SyncNameOf(to);
}

Status RollbackBackup::SyncNameOf(std::string copy) const {
  const std::string root = DirectoryOf(directory_);
  while (copy.size() > root.size()) {
    copy = DirectoryOf(copy);
    SSI_TRY(SyncPath(copy));
  }
  const Status synced = SyncPath(DirectoryOf(root));
  return synced || synced.error().sys_errno == EACCES ? Status() : synced;
}

}  // namespace ssi::checkpoint
