#include "fs/home/directory_watchers.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "base/files.h"
#include "fs/home/fd_table_cache.h"
#include "fs/shared/file_watch.h"
#include "fs/shared/with_timeout.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "process/relay_queries.h"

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

// The watches of a home supervisor, such as its undo log's, allow for DFSA.
void AddWatchesOf(HostPid pid, std::string& watches) {
  for (const auto& [fd, target] : FdTableCache::Read(pid)) {
    if (target != "anon_inode:inotify" ||
        ReadThreadName(pid).value_or("") == "ssi-home") {
      continue;
    }
    std::istringstream lines(FdInfo::Read(pid, fd).text);
    for (std::string line; std::getline(lines, line);) {
      const std::uint64_t mask = HexField(line, " mask:") & IN_ALL_EVENTS;
      // The kernel's own encoding has 20 bits for the minor number.
      const auto device = static_cast<unsigned>(HexField(line, " sdev:"));
      if (mask != 0 && mask != FileWatch::kMask) {
        watches +=
            fmt::format("{} {}\n", ::makedev(device >> 20, device & 0xfffff),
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

std::string ListWatches() {
  std::string watches;
  for (const HostPid pid : AllProcesses()) {
    AddWatchesOf(pid, watches);
  }
  return watches;
}

bool AreWatched(const SharedDirectories& directories) {
  const Result<std::string> watches =
      HasRelay() ? AskRelay(RelayQuery::kWatches) : ListWatches();
  if (!watches) {
    return true;
  }
  WatchedInodes watched;
  std::istringstream numbers(*watches);
  for (std::uint64_t device = 0, inode = 0; numbers >> device >> inode;) {
    watched[device].insert(inode);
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
