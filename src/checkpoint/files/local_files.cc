#include "checkpoint/files/local_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <map>

#include "base/file_system_types.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kMaxLocalFiles = 1000;
constexpr std::uint64_t kAnyDirectory = 0;  // in place of an inode

bool IsOnLocalDisk(const std::string& path) {
  struct statfs system{};
  return !IsInOrBelow(path, "/dev") && !IsInOrBelow(path, "/proc") &&
         !IsInOrBelow(path, "/run/user") &&
         ::statfs(path.c_str(), &system) == 0 &&
         FindFileSystemType(system).sharing == FileSystemType::Sharing::kLocal;
}

}  // namespace

bool IsOnOtherLocalDisk(const std::string& path) {
  return IsOnLocalDisk(path) &&
         StatFile(path).value_or(FileStat()).file_system !=
             StatFile(".").value_or(FileStat()).file_system;
}

void UpdateLocalFiles(const std::set<std::string>& written, std::int64_t since,
                      TaskState& task) {
  std::map<std::string, std::uint64_t> inodes;
  const auto add = [&inodes](const std::string& path, std::int64_t oldest) {
    const auto file = StatFile(path);
    if (file && file->changed_at >= oldest &&
        (S_ISREG(file->mode) || S_ISDIR(file->mode))) {
      inodes[path] = S_ISDIR(file->mode) ? kAnyDirectory : file->inode;
    }
  };
  for (const JobFile& file : task.local_files()) {
    add(file.path(), 0);
  }
  std::error_code unused;
  const std::string shared = std::filesystem::current_path(unused);
  // Programs recreate their settings and caches.
  const std::string settings = HomeDir().value_or("") + "/.";
  for (const std::string& path : written) {
    if (inodes.size() < kMaxLocalFiles && !IsInOrBelow(path, shared) &&
        !path.starts_with(settings) && IsOnLocalDisk(path)) {
      add(path, since);
    }
  }
  task.clear_local_files();
  for (const auto& [path, inode] : inodes) {
    JobFile& file = *task.add_local_files();
    file.set_path(path);
    file.set_inode(inode);
  }
}

std::vector<std::string> MissingLocalFiles(const Manifest& manifest,
                                           bool same_inodes) {
  std::vector<std::string> missing;
  for (const JobFile& file : manifest.task().local_files()) {
    const auto now = StatFile(file.path());
    if (file.inode() != kAnyDirectory &&
        (!now || (same_inodes && now->inode != file.inode()))) {
      missing.push_back(file.path());
    }
  }
  return missing;
}

Result<std::vector<std::string>> RecreateLocalDirectories(
    const Manifest& manifest) {
  std::vector<std::string> made;
  for (const JobFile& file : manifest.task().local_files()) {
    if (file.inode() == kAnyDirectory && !StatFile(file.path())) {
      SSI_TRY(MakeMissingDirectories(file.path()));
      made.push_back(file.path());
    }
  }
  return made;
}

}  // namespace ssi::checkpoint
