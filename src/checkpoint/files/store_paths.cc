#include "checkpoint/files/store_paths.h"

#include <sys/stat.h>

#include "base/path_names.h"
#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/store/layout.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

StorePaths::StorePaths(std::string store) : store_(std::move(store)) {
  if (store_.empty()) {
    return;
  }
  for (const std::string& path :
       {store_, RollbackBackup::RootFor(store_), store_ + "/rolled-back"}) {
    if (const auto directory = StatFile(path)) {
      inodes_.emplace(directory->file_system, directory->inode);
    }
  }
}

bool StorePaths::HasName(const std::string& path) const {
  return !store_.empty() && path.starts_with(store_) &&
         (IsInOrBelow(path, store_) ||
          IsInOrBelow(path, RollbackBackup::RootFor(store_)));
}

bool StorePaths::ResolvesThere(const std::string& path) const {
  const auto file = StatFile(path);
  return file && HasInode(file->file_system, file->inode);
}

bool StorePaths::LeadsThere(const std::string& path) const {
  return IsInOrBelow(store_, path) || ResolvesThere(path);
}

std::set<std::string> StorePaths::ListedIn(const Manifest& manifest) const {
  std::set<std::string> paths;
  for (const OtherEntry& entry : manifest.others()) {
    if (S_ISDIR(entry.mode()) && ResolvesThere(entry.path())) {
      paths.insert(entry.path());
    } else if (const std::string parent = DirectoryOf(entry.path());
               entry.path().ends_with("/criu") &&
               ResolvesThere(DirectoryOf(parent))) {
      paths.insert(parent);  // a draft or an earlier checkpoint
    }
  }
  for (const std::string& directory : manifest.watched_directories()) {
    if (!ResolvesThere(directory)) {
      continue;
    }
    for (const char* name : {kProgramsName, "lock", "rolled-back"}) {
      paths.insert(directory + "/" + name);
    }
    for (unsigned number :
         CheckpointsIn(directory).value_or(std::vector<unsigned>())) {
      paths.insert(fmt::format("{}/{}", directory, number));
    }
  }
  return paths;
}

}  // namespace ssi::checkpoint
