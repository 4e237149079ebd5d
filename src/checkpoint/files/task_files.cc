#include "checkpoint/files/task_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/clock.h"
#include "base/path_names.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/idle_databases.h"
#include "checkpoint/files/lock_purpose.h"
#include "checkpoint/store/directories.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// It keeps no other sharer out, and its file has no contents to guard.
bool IsSharedLockOnEmptyFile(const FdInfo& info, const std::string& link) {
  struct stat file{};
  return !info.text.contains(" WRITE ") && !info.HasLease() &&
         !IsLockOfSqlite(info) && ::stat(link.c_str(), &file) == 0 &&
         file.st_size == 0;
}

// Nobody else can reach a deleted file.
LocksByPath SharedLocksOf(std::span<const HostPid> processes,
                          const TaskState& task) {
  LocksByPath locks;
  for (const HostPid pid : processes) {
    for (const auto& [fd, path] : FdLinksOf(pid).value_or(FdLinks())) {
      if (!path.starts_with('/') || path.ends_with(" (deleted)") ||
          IsPrivatePath(task, path)) {
        continue;
      }
      if (FdInfo info = FdInfo::Read(pid, fd);
          info.HasLock() && !IsSharedLockOnEmptyFile(info, FdPath(pid, fd))) {
        locks.emplace(path, std::move(info));
      }
    }
  }
  return locks;
}

// Zeros, unless it is a regular file.
JobFile CurrentVersionOf(const std::string& path) {
  struct statx unused{};
  ::statx(AT_FDCWD, path.c_str(), AT_STATX_FORCE_SYNC, STATX_BASIC_STATS,
          &unused);
  const FoundFile found = StatRegularFile(path).value_or(FoundFile());
  JobFile version;
  version.set_path(path);
  version.set_size(found.size);
  version.set_modified_at(found.modified_at);
  return version;
}

}  // namespace

bool IsPrivatePath(const TaskState& task, const std::string& path) {
  const auto innermost = [&path](const auto& directories) {
    std::size_t length = 0;
    for (const std::string& directory : directories) {
      length =
          std::max(length, IsInOrBelow(path, directory) ? directory.size() : 0);
    }
    return length;
  };
  return std::max(innermost(task.private_directories()),
                  innermost(task.own_paths())) >
         innermost(task.real_directories());
}

bool LeadsInto(const std::string& path, const std::string& directory) {
  std::error_code error;
  return IsInOrBelow(path, directory) ||
         IsInOrBelow(std::filesystem::weakly_canonical(path, error), directory);
}

Status ClearOwnPaths(const TaskState& task, const std::string& store) {
  for (const std::string& path : task.own_paths()) {
    SSI_TRY(LeadsInto(store, path) || ::unlink(path.c_str()) == 0 ||
                    errno == ENOENT
                ? Status()
                : RemoveDirectory(path));
  }
  return {};
}

bool LocksSharedFile(std::span<const HostPid> processes,
                     const TaskState& task) {
  LocksByPath locks = SharedLocksOf(processes, task);
  (void)TakeIdleDatabases(locks);
  return !locks.empty();
}

Status SaveLockedFiles(std::span<const HostPid> processes, TaskState& task) {
  constexpr std::chrono::seconds kTimestampLag{1};
  const Nanos start =
      SystemClock().Real() - Nanos(task.run_time()) - kTimestampLag;
  // These have passed before the task waited in the queue.
  const auto earlier = std::move(*task.mutable_locked_files());
  task.clear_locked_files();
  task.clear_idle_databases();
  LocksByPath locks = SharedLocksOf(processes, task);
  for (const std::string& path : TakeIdleDatabases(locks)) {
    SSI_ASSIGN(*task.add_idle_databases(), DescribeIdleDatabase(path));
  }
  for (const auto& [path, info] : locks) {
    const JobFile version = CurrentVersionOf(path);
    *task.add_locked_files() = version;
    const LockPurpose purpose = PurposeOfLock(
        {.path = path,
         .fd = info,
         .size = version.size(),
         .is_modified = version.modified_at() >= start.count() ||
                        std::ranges::contains(earlier, path, &JobFile::path),
         // An open would break the lease.
         .is_hdf5 =
             version.size() > 0 && !info.HasLease() && HasHdf5Signature(path)});
    if (purpose == LockPurpose::kSqlite) {
      *task.add_locked_files() = CurrentVersionOf(path + "-wal");
      *task.add_locked_files() = CurrentVersionOf(path + "-journal");
    } else if (purpose == LockPurpose::kUnknown) {
      return Fail(ErrorCode::kInvalid,
                  "it holds a lock on {}, which others could take unnoticed "
                  "while it is saved",
                  path);
    }
  }
  return {};
}

void UpdateLockedFiles(TaskState& task) {
  for (JobFile& file : *task.mutable_locked_files()) {
    file = CurrentVersionOf(file.path());
  }
}

Status CheckLockedFilesUnchanged(const TaskState& task) {
  for (const JobFile& then : task.locked_files()) {
    const JobFile now = CurrentVersionOf(then.path());
    if (then.size() > 0 && ::access(then.path().c_str(), F_OK) != 0) {
      return Fail(ErrorCode::kGone, "{}, which the task had locked, is gone",
                  then.path());
    }
    if (now.size() != then.size() || now.modified_at() != then.modified_at()) {
      return Fail(ErrorCode::kInvalid,
                  "another program has changed {}, which the task had locked",
                  then.path());
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
