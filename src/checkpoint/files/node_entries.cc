#include "checkpoint/files/node_entries.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <fstream>

#include "base/clock.h"
#include "base/path_names.h"
#include "checkpoint/store/directories.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

using EntryState = NodeEntry::State;

constexpr const char* kNodeEntryList = "/node-entries";

// A later record for a path replaces an earlier one.
std::string RecordOfEntry(const std::string& path, const NodeEntry& entry) {
  return fmt::format("{} {} {} {}", std::to_underlying(entry.state),
                     entry.inode, entry.modified_at, path) +
         '\0';
}

Status WriteEntryList(const std::string& list, const std::string& records,
                      int flags) {
  SSI_ASSIGN(const UniqueFd file, Open(list, O_WRONLY | O_CREAT | flags, 0600));
  return WriteAll(file.get(), records.data(), records.size());
}

NodeEntry EntryFor(EntryState state, const struct stat& info) {
  return {state, info.st_ino, InNanoseconds(info.st_mtim)};
}

bool IsEmptyDirectory(const std::string& path) {
  const auto names = NamesIn(path);
  return names && names->empty();
}

// Programs keep the temporary files of all of a user's jobs in directories such
// as /tmp/hsperfdata_USER. The task's must be saved.
bool IsForNewFiles(const std::string& source, const std::string& user) {
  return (!user.empty() && source.substr(source.rfind('/')).contains(user)) ||
         IsEmptyDirectory(source);
}

Status MountEntry(const std::string& source, const std::string& path,
                  bool is_directory) {
  if ((is_directory ? ::mkdir(path.c_str(), 0700)
                    : ::mknod(path.c_str(), S_IFREG | 0600, 0)) != 0) {
    return FailErrno(errno, "create a mount point for the node's {}", path);
  }
  if (::mount(source.c_str(), path.c_str(), nullptr, MS_BIND | MS_REC,
              nullptr) != 0) {
    const int error = errno;
    (void)::remove(path.c_str());
    return FailErrno(error, "mount the node's {}", path);
  }
  return {};
}

}  // namespace

Result<NodeEntryMap> ReadNodeEntries(const std::string& storage) {
  NodeEntryMap entries;
  std::ifstream list(storage + kNodeEntryList);
  if (!list && errno != ENOENT) {
    return FailErrno(errno, "open {}{}", storage, kNodeEntryList);
  }
  char state = 0;
  NodeEntry entry;
  for (std::string path; list >> state >> entry.inode >> entry.modified_at &&
                         std::getline(list.ignore(), path, '\0');) {
    entry.state = static_cast<EntryState>(state);
    entries[path] = entry;
  }
  return entries;
}

void RemovePlaceholder(const NodeEntry& entry, const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) == 0 &&
      (entry.state == EntryState::kLink
           ? S_ISLNK(info.st_mode)
           : entry.state == EntryState::kMounted &&
                 (S_ISDIR(info.st_mode) || info.st_size == 0))) {
    (void)::remove(path.c_str());
  }
}

bool IsNameOfRuntimeFile(const std::string& name) {
  constexpr std::array kPrefixes = {".ssi-", "ssi-job-", "ssi-scratch-",
                                    "ssi-tasks-"};
  return std::ranges::any_of(kPrefixes, [&name](const char* prefix) {
    return name.starts_with(prefix);
  });
}

NodeEntries& NodeEntries::OfTask() {
  static NodeEntries entries;
  return entries;
}

void NodeEntries::OpenNodeDirectories(const TaskState& task) {
  for (const std::string& path : task.private_directories()) {
    node_directories_[path] =
        Open(path, O_PATH | O_DIRECTORY).value_or(UniqueFd());
  }
}

Status NodeEntries::Show(const TaskState& task, const std::string& storage,
                         const std::string& user) {
  list_ = storage + kNodeEntryList;
  SSI_ASSIGN(entries_, ReadNodeEntries(storage));
  const Walk walk{task, user, entries_.empty()};
  // Those of the last node.
  std::erase_if(entries_, [](const auto& one) {
    RemovePlaceholder(one.second, one.first);
    return one.second.state == EntryState::kMounted ||
           one.second.state == EntryState::kLink;
  });
  for (const auto& [path, directory] : std::exchange(node_directories_, {})) {
    entries_[path] = {EntryState::kRoot};
    SSI_TRY(ShowDirectory(
        walk, fmt::format("/proc/self/fd/{}", directory.get()), path));
  }
  std::string records;
  for (const auto& [path, entry] : entries_) {
    records += RecordOfEntry(path, entry);
  }
  return WriteEntryList(list_, records, O_TRUNC);
}

Status NodeEntries::ShowDirectory(const Walk& walk, const std::string& source,
                                  const std::string& path) {
  for (const std::string& name :
       NamesIn(source).value_or(std::vector<std::string>())) {
    const std::string below = path + "/" + name;
    if (IsNameOfRuntimeFile(name) || HasState(below, EntryState::kRemoved) ||
        std::ranges::contains(walk.task.real_directories(), below)) {
      continue;
    }
    // Other jobs' files come and go.
    if (Status shown = ShowEntry(walk, source + "/" + name, below);
        !shown && shown.error().sys_errno != ENOENT) {
      return shown;
    }
  }
  return {};
}

Status NodeEntries::ShowEntry(const Walk& walk, const std::string& source,
                              const std::string& path) {
  struct stat info{};
  struct stat own{};
  if (::lstat(source.c_str(), &info) != 0) {
    return {};
  }
  const bool is_directory = S_ISDIR(info.st_mode);
  if (::lstat(path.c_str(), &own) == 0) {
    // A directory that the task has made gains no files by a move.
    if (!is_directory || !S_ISDIR(own.st_mode) ||
        !(walk.is_first || HasState(path, EntryState::kDirectory))) {
      return {};
    }
  } else if (S_ISLNK(info.st_mode)) {
    if (::symlink(TargetOf(source).c_str(), path.c_str()) != 0) {
      return FailErrno(errno, "copy the node's {}", path);
    }
    entries_[path] = EntryFor(EntryState::kLink, info);
    return {};
  } else if (!is_directory || info.st_uid != ::geteuid() ||
             !IsForNewFiles(source, walk.user)) {
    // Another user's private entry is of no use, and would keep its space.
    if (info.st_uid == ::geteuid() || (info.st_mode & 077) != 0) {
      SSI_TRY(MountEntry(source, path, is_directory));
      entries_[path] = EntryFor(EntryState::kMounted, info);
    }
    return {};
  } else if (::mkdir(path.c_str(), 0700) != 0 ||
             ::chmod(path.c_str(), info.st_mode & 07777) != 0) {
    return FailErrno(errno, "create the task's {}", path);
  }
  entries_[path] = EntryFor(EntryState::kDirectory, info);
  return ShowDirectory(walk, source, path);
}

bool NodeEntries::HasState(const std::string& path, EntryState state) const {
  const auto found = entries_.find(path);
  return found != entries_.end() && found->second.state == state;
}

bool NodeEntries::IsShown(const std::string& path) const {
  return entries_.contains(path) && !HasState(path, EntryState::kRoot) &&
         !HasState(path, EntryState::kRemoved);
}

bool NodeEntries::IsShared(std::string path) const {
  for (; !empty() && path.contains('/'); path.erase(path.rfind('/'))) {
    if (HasState(path, EntryState::kMounted)) {
      return true;
    }
  }
  return false;
}

std::vector<std::string> NodeEntries::Mounted() const {
  std::vector<std::string> paths;
  for (const auto& [path, entry] : entries_) {
    if (entry.state == EntryState::kMounted) {
      paths.push_back(path);
    }
  }
  return paths;
}

// The node's entry stays for now, so that a rollback has nothing to restore.
std::optional<std::int64_t> NodeEntries::BeforeRemove(const std::string& path,
                                                      bool is_rmdir) {
  struct stat info{};
  if (!IsShown(path) || ::lstat(path.c_str(), &info) != 0 ||
      S_ISDIR(info.st_mode) != is_rmdir || info.st_uid != ::geteuid()) {
    return std::nullopt;
  }
  if (is_rmdir && !IsEmptyDirectory(path)) {
    return -ENOTEMPTY;
  }
  NodeEntry& entry = entries_.at(path);
  if (entry.state == EntryState::kMounted) {
    // Not lazily: CRIU cannot save an open file of a detached mount.
    if (::umount2(path.c_str(), UMOUNT_NOFOLLOW) != 0) {
      return -errno;
    }
    entry = EntryFor(entry.state, info);
  }
  if (::remove(path.c_str()) != 0) {
    return -errno;
  }
  entry.state = EntryState::kRemoved;
  // After an error the node keeps its entry.
  (void)WriteEntryList(list_, RecordOfEntry(path, entry), O_APPEND);
  return 0;
}

std::optional<std::int64_t> NodeEntries::BeforeRename(const std::string& from,
                                                      const std::string& to,
                                                      std::uint64_t flags) {
  if (IsShown(from) && from != to) {
    return -EXDEV;  // as overlayfs does; mv(1) then copies and removes
  }
  struct stat source{};
  if (!IsShown(to) || from == to || flags != 0 || IsInOrBelow(from, to) ||
      ::lstat(from.c_str(), &source) != 0 ||
      StatFile(DirectoryOf(from)).value_or(FileStat()).mount !=
          StatFile(DirectoryOf(to)).value_or(FileStat()).mount) {
    return std::nullopt;
  }
  const auto removed = BeforeRemove(to, S_ISDIR(source.st_mode));
  return removed == 0 ? std::nullopt : removed;
}

}  // namespace ssi::checkpoint
