#include "tasks/relay/left_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <ranges>

#include "base/clock.h"
#include "base/path_names.h"
#include "base/this_machine.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/node_entries.h"
#include "checkpoint/store/directories.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

using checkpoint::NodeEntry;

std::string UniqueSuffix() {
  return fmt::format("ssi-{:08x}", RandomId() >> 32);
}

// NFS lacks RENAME_NOREPLACE.
Status RenameToFreeName(const std::string& from, const std::string& to) {
  return ::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(),
                     RENAME_NOREPLACE) == 0 ||
                 (errno == EINVAL && ::rename(from.c_str(), to.c_str()) == 0)
             ? Status()
             : FailErrno(errno, "create {}", to);
}

// Omits sockets and FIFOs, which hold no data.
Status CopyLeftTree(const std::string& from, const std::string& to) {
  struct stat info{};
  if (::lstat(from.c_str(), &info) != 0) {
    return FailErrno(errno, "{}", from);
  }
  if (S_ISREG(info.st_mode)) {
    SSI_TRY(checkpoint::CopyFile(from, to));
  } else if (S_ISLNK(info.st_mode)) {
    if (::symlink(TargetOf(from).c_str(), to.c_str()) != 0) {
      return FailErrno(errno, "create {}", to);
    }
  } else if (S_ISDIR(info.st_mode)) {
    if (::mkdir(to.c_str(), 0700) != 0) {
      return FailErrno(errno, "create {}", to);
    }
    SSI_ASSIGN(const auto names, checkpoint::NamesIn(from));
    for (const std::string& name : names) {
      SSI_TRY(CopyLeftTree(from + "/" + name, to + "/" + name));
    }
    const std::array times = {info.st_atim, info.st_mtim};
    ::chmod(to.c_str(), info.st_mode & 07777);
    ::utimensat(AT_FDCWD, to.c_str(), times.data(), 0);
  }
  return {};
}

// The name appears only when the copy is complete.
Status MoveLeftTree(const std::string& from, const std::string& to) {
  if (RenameToFreeName(from, to)) {
    return {};
  }
  const std::string draft = DirectoryOf(to) + "/." + UniqueSuffix();
  Status moved = CopyLeftTree(from, draft);
  moved = moved ? RenameToFreeName(draft, to) : moved;
  (void)checkpoint::RemoveDirectory(moved ? from : draft);
  return moved;
}

// Unless it is another file by now, or has been written since.
void RemoveFromNode(const std::string& path, const NodeEntry& entry) {
  struct statx info{};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS,
              &info) == 0 &&
      info.stx_ino == entry.inode &&
      (S_ISDIR(info.stx_mode) ||
       InNanoseconds(info.stx_mtime) == entry.modified_at)) {
    (void)::remove(path.c_str());
  }
}

class FileLeaver {
 public:
  FileLeaver(const PrivateStorage& storage, checkpoint::NodeEntryMap entries)
      : storage_(storage), entries_(std::move(entries)) {}

  Result<std::vector<std::string>> Run(
      const std::map<std::string, std::string>& origins) {
    for (const auto& [path, entry] : entries_ | std::views::reverse) {
      if (entry.state == NodeEntry::State::kRemoved) {
        RemoveFromNode(path, entry);
      }
      checkpoint::RemovePlaceholder(entry, Stored(path));
      if (entry.state == NodeEntry::State::kDirectory) {
        ::rmdir(Stored(path).c_str());  // unless the job has files there
      }
    }
    for (const auto& [path, origin] : origins | std::views::reverse) {
      LeaveDirectory(Stored(path), origin);
    }
    // The site has removed the scratch directories of earlier allocations.
    if (!origins.empty()) {
      (void)checkpoint::RemoveDirectory(Stored(kMovedScratch));
    }
    for (const auto& [path, entry] : entries_) {
      if (entry.state == NodeEntry::State::kRoot) {
        LeaveDirectory(Stored(path), path);
      }
    }
    SSI_TRY(outcome_);
    return std::move(notices_);
  }

 private:
  // Returns where the task's `path` is on the node, or "".
  [[nodiscard]] std::string Stored(const std::string& path) const {
    for (std::string top = path; top.contains('/'); top.erase(top.rfind('/'))) {
      if (const auto found = entries_.find(top);
          found != entries_.end() &&
          found->second.state == NodeEntry::State::kRoot) {
        return storage_.PathOf(top) + path.substr(top.size());
      }
    }
    return "";
  }

  void LeaveDirectory(const std::string& from, const std::string& to) {
    if (!StatFile(from) || !StatFile(to)) {
      return;
    }
    if (const Status merged = Merge(from, to); !merged) {
      // Beside the directory of all tasks, where nothing is removed as stale.
      const std::string base =
          IsInOrBelow(from, storage_.disk) ? storage_.disk : storage_.memory;
      const std::string kept =
          DirectoryOf(DirectoryOf(base)) + "/left-by-" + UniqueSuffix();
      ::chmod(from.c_str(), 0700);
      outcome_ =
          Fail(ErrorCode::kSystem, "its files cannot stay in {}: {}{}", to,
               merged.error().message,
               RenameToFreeName(from, kept)
                   ? fmt::format("; they are in {} on {}", kept, HostName())
                   : "");
    }
  }

  Status Merge(const std::string& from, const std::string& to) {
    ::chmod(from.c_str(), 0700);
    SSI_ASSIGN(const auto names, checkpoint::NamesIn(from));
    for (const std::string& name : names) {
      SSI_TRY(checkpoint::IsNameOfRuntimeFile(name)
                  ? Status()
                  : Leave(from + "/" + name, to + "/" + name));
    }
    return {};
  }

  Status Leave(const std::string& from, const std::string& to) {
    struct stat ours{};
    struct stat theirs{};
    if (::lstat(from.c_str(), &ours) != 0 || S_ISSOCK(ours.st_mode) ||
        S_ISFIFO(ours.st_mode)) {
      return {};
    }
    if (::lstat(to.c_str(), &theirs) != 0) {
      Status moved = MoveLeftTree(from, to);
      // Another job may have ended at the same time.
      if (moved || ::lstat(to.c_str(), &theirs) != 0) {
        return moved;
      }
    }
    const bool is_users = theirs.st_uid == ::geteuid();
    std::error_code unused;
    if (S_ISDIR(ours.st_mode) && S_ISDIR(theirs.st_mode) &&
        (is_users || entries_.contains(to) ||
         std::filesystem::is_empty(from, unused))) {
      return Merge(from, to);
    }
    // As without ssi, the user's last writer gets the name.
    const std::string other = to + "." + UniqueSuffix();
    if (is_users && !S_ISDIR(ours.st_mode) && !S_ISDIR(theirs.st_mode) &&
        RenameToFreeName(to, other)) {
      notices_.push_back(fmt::format(
          "another program has created {} too; its file is now {}", to, other));
      return MoveLeftTree(from, to);
    }
    notices_.push_back(fmt::format(
        "another program has created {} too; the job's is {}", to, other));
    return MoveLeftTree(from, other);
  }

  const PrivateStorage& storage_;
  checkpoint::NodeEntryMap entries_;
  std::vector<std::string> notices_;
  Status outcome_;
};

}  // namespace

Result<std::vector<std::string>> MoveFilesToNode(
    const PrivateStorage& storage,
    const std::map<std::string, std::string>& origins) {
  SSI_ASSIGN(auto entries, checkpoint::ReadNodeEntries(storage.disk));
  return FileLeaver(storage, std::move(entries)).Run(origins);
}

}  // namespace ssi
