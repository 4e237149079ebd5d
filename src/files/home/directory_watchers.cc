#include "files/home/directory_watchers.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "base/files.h"
#include "fs/file_watch.h"
#include "fs/with_timeout.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi {
namespace {

using WatchedInodes = std::map<dev_t, std::set<ino_t>>;

// Parses a line like "inotify wd:1 ino:9e7e sdev:800013 mask:800afce ...".
std::uint64_t HexField(std::string_view line, std::string_view name) {
  const std::size_t at = line.find(name);
  line = at == line.npos ? "" : line.substr(at + name.size());
  return ParseNumber<std::uint64_t>(line.substr(0, line.find(' ')), 16)
      .value_or(0);
}

void AddWatchesOf(HostPid pid, WatchedInodes& watched) {
  for (const auto& [fd, target] : FdLinksOf(pid).value_or(FdLinks())) {
    if (target != "anon_inode:inotify") {
      continue;
    }
    std::istringstream lines(FdInfo::Read(pid, fd).text);
    for (std::string line; std::getline(lines, line);) {
      const std::uint64_t mask = HexField(line, " mask:") & IN_ALL_EVENTS;
      // The kernel's own encoding has 20 bits for the minor number.
      const auto device = static_cast<unsigned>(HexField(line, " sdev:"));
      if (mask != 0 && mask != FileWatch::kMask) {
        watched[::makedev(device >> 20, device & 0xfffff)].insert(
            HexField(line, " ino:"));
      }
    }
  }
}

bool MayContain(const std::string& directory, const std::set<ino_t>& inodes) {
  auto is_watched = [&inodes](const char* path) {
    struct stat info {};
    return ::lstat(path, &info) == 0 && inodes.contains(info.st_ino);
  };
  int budget = 2000;
  std::error_code error;
  std::filesystem::recursive_directory_iterator at(
      directory, std::filesystem::directory_options::skip_permission_denied,
      error);
  for (; !error && at != end(at); at.increment(error)) {
    if (--budget == 0 || is_watched(at->path().c_str())) {
      return true;
    }
  }
  return error || is_watched(directory.c_str());
}

}  // namespace

bool AreWatched(const SharedDirectories& directories) {
  WatchedInodes watched;
  for (const HostPid pid : AllProcesses()) {
    AddWatchesOf(pid, watched);
  }
  auto search = [directories, watched](CurrentPath&) -> Result<bool> {
    return std::ranges::any_of(
        directories, [&](const SharedDirectory& directory) {
          const auto inodes = watched.find(directory.device);
          return inodes != watched.end() &&
                 MayContain(directory.path, inodes->second);
        });
  };
  return !watched.empty() &&
         GetWithTimeout<bool>(std::chrono::seconds(1), std::move(search))
             .value_or(true);
}

}  // namespace ssi
