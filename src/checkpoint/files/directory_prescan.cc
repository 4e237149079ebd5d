#include "checkpoint/files/directory_prescan.h"

#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/path_names.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

constexpr std::uint32_t kChanges = IN_ATTRIB | IN_CLOSE_WRITE | IN_CREATE |
                                   IN_DELETE | IN_MODIFY | IN_MOVED_FROM |
                                   IN_MOVED_TO;
constexpr std::uint32_t kLost = IN_Q_OVERFLOW | IN_UNMOUNT;

}  // namespace

DirectoryPrescan::DirectoryPrescan(std::vector<std::string> directories,
                                   std::string left_out)
    : directories_(std::move(directories)), left_out_(std::move(left_out)) {
  if (!Begin()) {
    inotify_.Reset();
  }
}

Status DirectoryPrescan::Begin() {
  inotify_ = UniqueFd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!inotify_.valid()) {
    return FailErrno(errno, "inotify");
  }
  found_ = StatDirectories();
  // Each directory is watched before it is read, so no change is missed.
  const DirectoryWalk walk(left_out_, [this](int fd, const std::string& path) {
    return Watch(fd, path);
  });
  return walk.AddAll(directories_, contents_);
}

std::vector<FileStat> DirectoryPrescan::StatDirectories() const {
  std::vector<FileStat> looks;
  for (const auto& directory : directories_) {
    looks.push_back(StatFile(directory).value_or(FileStat()));
  }
  return looks;
}

Status DirectoryPrescan::Watch(int fd, const std::string& path) {
  const int watch = ::inotify_add_watch(
      inotify_.get(), fmt::format("/proc/self/fd/{}", fd).c_str(),
      kChanges | IN_ONLYDIR);
  if (watch < 0) {
    return FailErrno(errno, "watch {}", path);
  }
  // A directory that is mounted at two paths has only one watch.
  if (watched_.try_emplace(watch, path).first->second != path) {
    return Fail(ErrorCode::kUnsupported, "{} is reachable by two paths", path);
  }
  return {};
}

bool DirectoryPrescan::ReadChanges(std::set<std::string>& changed) const {
  alignas(inotify_event) std::array<char, 65536> buffer;
  for (;;) {
    const ssize_t n = ::read(inotify_.get(), buffer.data(), buffer.size());
    if (n <= 0) {
      return n < 0 && errno == EAGAIN;
    }
    for (const char* at = buffer.data(); at < buffer.data() + n;) {
      const auto* event = reinterpret_cast<const inotify_event*>(at);
      at += sizeof(inotify_event) + event->len;
      if ((event->mask & kLost) != 0) {
        return false;
      }
      if (event->len == 0) {
        continue;  // about the directory itself; its parent reports it too
      }
      if (auto directory = watched_.find(event->wd);
          directory != watched_.end()) {
        changed.insert((directory->second == "/" ? "" : directory->second) +
                       "/" + event->name);
      }
    }
  }
}

// Rescans each path once, parents before their children.
Status DirectoryPrescan::RescanPaths(const std::set<std::string>& changed) {
  const DirectoryWalk walk(left_out_);
  for (const auto& path : changed) {
    const std::string directory = DirectoryOf(path);
    auto known = contents_.others.find(directory);
    const bool is_there =
        std::find(directories_.begin(), directories_.end(), directory) !=
            directories_.end() ||
        (known != contents_.others.end() && S_ISDIR(known->second.mode()));
    if (is_there) {
      SSI_TRY(walk.RescanPath(path, contents_));
    }
  }
  return {};
}

std::set<std::string> DirectoryPrescan::OtherLinksOf(
    const std::set<std::string>& changed) const {
  std::set<std::uint64_t> inodes;
  for (const auto& path : changed) {
    auto file = contents_.files.find(path);
    if (file != contents_.files.end() && file->second.has_other_paths) {
      inodes.insert(file->second.inode);
    }
  }
  std::set<std::string> names;
  if (!inodes.empty()) {
    for (const auto& [path, file] : contents_.files) {
      if (inodes.contains(file.inode) && !changed.contains(path)) {
        names.insert(path);
      }
    }
  }
  return names;
}

Result<DirectoryContents> DirectoryPrescan::Finish() {
  std::set<std::string> changed;
  // The ancestors of these directories are not watched, so check for moves.
  const auto now = StatDirectories();
  const bool moved =
      !std::equal(now.begin(), now.end(), found_.begin(), found_.end(),
                  [](const FileStat& one, const FileStat& other) {
                    return one.mount == other.mount && one.inode == other.inode;
                  });
  const bool known = inotify_.valid() && !moved && ReadChanges(changed);
  inotify_.Reset();
  if (!known) {
    return ScanDirectories(directories_, left_out_);
  }
  for (const auto& [path, file] : contents_.files) {
    if (file.has_other_paths) {
      changed.insert(path);
    }
  }
  SSI_TRY(RescanPaths(changed));
  SSI_TRY(RescanPaths(OtherLinksOf(changed)));
  return std::move(contents_);
}

}  // namespace ssi::checkpoint
