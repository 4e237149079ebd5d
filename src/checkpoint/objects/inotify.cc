#include "checkpoint/objects/inotify.h"

#include <poll.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <deque>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "base/path_names.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

struct ListedWatch {
  unsigned descriptor = 0;
  std::uint64_t inode = 0;
  unsigned device = 0;  // not always that of stat(2)
  unsigned mask = 0;
};

std::vector<ListedWatch> ParseWatches(const FdInfo& info) {
  std::vector<ListedWatch> watches;
  std::istringstream lines(info.text);
  for (std::string line; std::getline(lines, line);) {
    if (ListedWatch one;
        std::sscanf(line.c_str(), "inotify wd:%x ino:%lx sdev:%x mask:%x",
                    &one.descriptor, &one.inode, &one.device, &one.mask) == 4) {
      watches.push_back(one);
    }
  }
  std::ranges::sort(watches, {}, &ListedWatch::descriptor);
  return watches;
}

// Returns its open files, its arguments and usual directories, and their
// parents.
std::deque<std::string> LikelyWatchedPaths(const JobFds& fds, HostPid pid) {
  const std::filesystem::path cwd = ProcLink(pid, "cwd");
  std::deque<std::string> paths = {cwd, "/tmp", "/etc"};
  for (const JobFd& fd : fds) {
    if (fd.pid == pid && fd.file.name.starts_with('/')) {
      paths.push_back(fd.file.deleted ? FdPath(pid, fd.file.fd) : fd.file.name);
    }
  }
  std::istringstream words(ReadProc(pid, "cmdline").value_or(""));
  for (std::string word; std::getline(words, word, '\0');) {
    paths.push_back(cwd / word);
  }
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (const std::string parent = DirectoryOf(paths[i]);
        !std::ranges::contains(paths, parent)) {
      paths.push_back(parent);
    }
  }
  return paths;
}

// The kernel keeps no path for a watch, so this searches breadth first.
class WatchedFileSearch {
 public:
  explicit WatchedFileSearch(const std::vector<ListedWatch>& watches) {
    for (const ListedWatch& watch : watches) {
      missing_.emplace(watch.inode, watch);
    }
  }

  // Returns the paths that it finds, by watch descriptor.
  std::map<unsigned, std::string> From(const std::deque<std::string>& paths) {
    for (const std::string& path : paths) {
      Visit(path);
    }
    for (; !directories_.empty() && !IsOver(); directories_.pop_front()) {
      std::error_code error;
      for (std::filesystem::directory_iterator at(directories_.front(), error),
           end;
           !error && at != end && !IsOver(); at.increment(error)) {
        Visit(at->path());
      }
    }
    return found_;
  }

 private:
  [[nodiscard]] bool IsOver() const {
    constexpr std::size_t kMaxFiles = 50'000;
    return missing_.empty() || seen_.size() > kMaxFiles;
  }

  void Visit(const std::string& path) {
    struct stat info{};
    if (IsOver() || ::stat(path.c_str(), &info) != 0 ||
        !seen_.emplace(info.st_dev, info.st_ino).second) {
      return;
    }
    if (S_ISDIR(info.st_mode) && path != "/" && !IsInOrBelow(path, "/proc")) {
      directories_.push_back(path);
    }
    for (auto [at, end] = missing_.equal_range(info.st_ino); at != end; ++at) {
      if (DeviceOf(path) == at->second.device) {
        found_[at->second.descriptor] = path;
        missing_.erase(at);
        return;
      }
    }
  }

  [[nodiscard]] unsigned DeviceOf(const std::string& path) const {
    const int watch =
        ::inotify_add_watch(probe_.get(), path.c_str(), IN_DELETE_SELF);
    const auto listed = ParseWatches(FdInfo::ReadOwn(probe_.get()));
    ::inotify_rm_watch(probe_.get(), watch);
    return listed.empty() ? 0 : listed.front().device;
  }

  UniqueFd probe_{::inotify_init1(IN_CLOEXEC)};
  std::multimap<std::uint64_t, ListedWatch> missing_;  // by inode
  std::map<unsigned, std::string> found_;
  std::set<std::pair<dev_t, ino_t>> seen_;
  std::deque<std::string> directories_;
};

}  // namespace

Status SaveInotifyWatches(const JobFds& fds, KernelObjects& objects) {
  for (const JobFd& fd : DistinctFds(fds, [](const OpenFile& file) {
         return file.name == "anon_inode:inotify";
       })) {
    SSI_ASSIGN(const UniqueFd instance, DuplicateJobFd(fd.Location()));
    if (HasPollEvent(instance, POLLIN)) {
      return RefuseProcess(fd.pid,
                           "has unread inotify events, which cannot be saved");
    }
    const auto watches = ParseWatches(FdInfo::Read(fd.pid, fd.file.fd));
    auto paths =
        WatchedFileSearch(watches).From(LikelyWatchedPaths(fds, fd.pid));
    for (const ListedWatch& watch : watches) {
      if (!paths.contains(watch.descriptor)) {
        return RefuseProcess(
            fd.pid,
            fmt::format("watches a file (inotify, inode {}) that is not near "
                        "its working directory, arguments or open files",
                        watch.inode));
      }
      InotifyWatch& saved = *objects.add_watches();
      *saved.mutable_location() = fd.Location();
      saved.set_descriptor_number(static_cast<int>(watch.descriptor));
      saved.set_mask(watch.mask);
      saved.set_path(paths[watch.descriptor]);
    }
  }
  return {};
}

Status RestoreInotifyWatches(const KernelObjects& objects) {
  constexpr auto kSetNextDescriptor =
      _IOW('I', 0, std::int32_t);  // INOTIFY_IOC_SETNEXTWD
  for (const InotifyWatch& saved : objects.watches()) {
    SSI_ASSIGN(const UniqueFd instance, DuplicateJobFd(saved.location()));
    ::ioctl(instance.get(), kSetNextDescriptor,
            static_cast<unsigned long>(saved.descriptor_number()));
    int added =
        ::inotify_add_watch(instance.get(), saved.path().c_str(), saved.mask());
    if (added < 0 && errno == ENOENT) {
      added = ::inotify_add_watch(instance.get(), "/proc", IN_DELETE_SELF);
      ::inotify_rm_watch(instance.get(), added);
    }
    if (added != saved.descriptor_number()) {
      return FailErrno(added < 0 ? errno : EEXIST, "watch {} again",
                       saved.path());
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
