#include "checkpoint/files/working_directory.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "base/path_names.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/find_files.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

bool IsWorthCopying(const Manifest& about, const std::string& store) {
  const std::string& directory = about.working_directory();
  const auto stat = [](const std::string& path) {
    return StatFile(path).value_or(FileStat());
  };
  const std::string scratch = DirectoryOf(about.temporary_directory());
  const bool is_scratch =
      IsInOrBelow(directory, scratch) && !IsInOrBelow(store, scratch);
  const bool is_on_own_disk =
      !IsOnNetworkFileSystem(directory) &&
      stat(directory).file_system != stat(store).file_system;
  if (!is_scratch && !is_on_own_disk) {
    return false;
  }
  int entries_left = 10'000;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(
           directory,
           std::filesystem::directory_options::skip_permission_denied, error),
       end;
       !error && at != end && entries_left > 0; at.increment(error)) {
    --entries_left;
  }
  return entries_left > 0;
}

void DescribeWorkingDirectory(Manifest& manifest) {
  const std::string& directory = manifest.working_directory();
  WorkingDirectory& facts = *manifest.mutable_directory();
  facts.set_inode(StatFile(directory).value_or(FileStat()).inode);
  facts.set_born_at(BirthTime(directory));
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end;
       !facts.is_copied() && !error && at != end; at.increment(error)) {
    const auto lists = [path = at->path().native()](const auto& entries) {
      return std::ranges::any_of(
          entries, [&path](const auto& one) { return one.path() == path; });
    };
    if (!lists(manifest.files()) && !lists(manifest.others()) &&
        !lists(manifest.programs()) && !lists(manifest.streams())) {
      facts.set_unsaved_entry(at->path().filename());
      return;
    }
  }
}

bool IsWorkingDirectoryReplaced(const Manifest& manifest) {
  const auto now = StatFile(manifest.working_directory());
  const std::int64_t born = BirthTime(manifest.working_directory());
  const WorkingDirectory& then = manifest.directory();
  return !now || now->inode != then.inode() ||
         (born != 0 && then.born_at() != 0 && born != then.born_at());
}

std::string LostWithWorkingDirectory(const Manifest& manifest) {
  const std::string& name = manifest.directory().unsaved_entry();
  const std::string path = manifest.working_directory() + "/" + name;
  struct stat unused{};
  return !name.empty() && IsWorkingDirectoryReplaced(manifest) &&
                 ::lstat(path.c_str(), &unused) != 0
             ? path
             : "";
}

}  // namespace ssi::checkpoint
