#include "checkpoint/undo/record/job_paths.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <filesystem>
#include <functional>

#include <climits>

#include "base/container_paths.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "checkpoint/files/node_entries.h"
#include "checkpoint/files/silly_name.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/space/containers.h"
#include "checkpoint/undo/log/file_info.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/proc_files.h"

namespace ssi::undo {

namespace {

std::pair<std::uint64_t, std::uint64_t> RootAt(const std::string& path) {
  const FileStat root = StatFile(path).value_or(FileStat());
  return {root.mount, root.inode};
}

std::string StartOfLookup(HostPid thread, const FileName& name) {
  return name.path.starts_with('/') ? ProcPath(thread, "root")
         : name.fd == AT_FDCWD      ? ProcPath(thread, "cwd")
                                    : FdPath(thread, name.fd);
}

// Removes the first component of `path`, and the slashes around it.
std::string TakeComponent(std::string& path) {
  path.erase(0, path.find_first_not_of('/'));
  std::string component = path.substr(0, path.find('/'));
  path.erase(0, path.find_first_not_of('/', component.size()));
  return component;
}

// Unlike TargetOf(), it keeps a path within its container.
std::string ReadLink(const std::string& link) {
  std::error_code none;
  return std::filesystem::read_symlink(link, none);
}

// `root` is that of a container, or empty.
std::string TopOf(const std::string& root) {
  return root.empty() ? "/" : root;
}

std::string ParentWithin(const std::string& root, const std::string& path) {
  return path == root ? path : DirectoryOf(path);
}

// An absolute target is for this process, whose root may not be the thread's.
std::string TargetFor(HostPid thread, const std::string& root,
                      const std::string& link) {
  if (link == "/proc/self" || link == "/proc/thread-self") {
    return ProcPath(thread, "");
  }
  const std::string target =
      link.starts_with("/proc/") ? ReadLink(link) : TargetOf(link);
  return target.starts_with('/') && !link.starts_with("/proc/") ? root + target
                                                                : target;
}

// A container that the job itself has made has other paths. Those that it
// shares with us are recorded, and its private file systems end with it.
Result<Place> CheckInContainer(HostPid thread, const FileName& name,
                               Place place) {
  std::filesystem::path lookup = StartOfLookup(thread, name) + "/" + name.path;
  lookup =
      (lookup.has_filename() ? lookup : lookup.parent_path()).parent_path();
  const auto theirs = ReadInfo(lookup);
  const auto ours = ReadInfo(DirectoryOf(place.path));
  if (theirs && ours && theirs->device() == ours->device() &&
      IsSameInode(*theirs, *ours)) {
    return place;
  }
  struct statfs system{};
  if (::statfs(lookup.c_str(), &system) != 0 || system.f_type == TMPFS_MAGIC ||
      system.f_type == OVERLAYFS_SUPER_MAGIC ||
      system.f_type == PROC_SUPER_MAGIC) {
    return Place();
  }
  return Fail(ErrorCode::kUnsupported,
              "a process changes {} under another root directory", name.path);
}

// Resolves the paths, and drops those that contain `working_directory`.
std::vector<std::string> ResolveApartFrom(
    const std::string& working_directory,
    const std::vector<std::string>& paths) {
  std::vector<std::string> resolved;
  for (const std::string& path : paths) {
    std::error_code error;
    std::string real = std::filesystem::weakly_canonical(path, error);
    if (real.starts_with('/') && !IsInOrBelow(working_directory, real)) {
      resolved.push_back(std::move(real));
    }
  }
  return resolved;
}

std::vector<std::string> UsersCaches() {
  std::vector<std::string> caches;
  // On clusters, XDG_CACHE_HOME often names a general scratch directory.
  if (const auto cache = CacheDir();
      cache &&
      std::filesystem::path(*cache).parent_path().filename().string().contains(
          "cache")) {
    caches.push_back(DirectoryOf(*cache));
  }
  if (const auto home = HomeDir()) {
    caches.insert(caches.end(), {*home + "/.cache", *home + "/.ccache"});
  }
  return caches;
}

}  // namespace

JobPaths::JobPaths(std::vector<std::string> excluded,
                   const std::string& working_directory,
                   checkpoint::TaskState task,
                   const std::vector<std::string>& logs)
    : caches_(ResolveApartFrom(working_directory, UsersCaches())),
      logs_(ResolveApartFrom(working_directory, logs)),
      task_(std::move(task)),
      root_(RootAt("/")) {
  if (const auto cache = CacheDir()) {
    excluded.push_back(*cache);
  }
  // The jobs that it has submitted go on, and need their records.
  for (const std::string& state : AllStateDirs()) {
    excluded.push_back(state + kSubmittedJobs);
  }
  excluded.insert(excluded.end(), {"/proc", "/sys", "/dev/pts", "/dev/mqueue"});
  excluded_ = ResolveApartFrom(working_directory, excluded);
}

bool JobPaths::IsLog(const std::string& path) const {
  return std::ranges::contains(logs_, path);
}

bool JobPaths::IsInCache(const std::string& path) const {
  return std::ranges::any_of(caches_, std::bind_front(IsInOrBelow, path));
}

void JobPaths::Describe(SegmentStart& start) const {
  start.mutable_logs()->Assign(logs_.begin(), logs_.end());
  start.mutable_caches()->Assign(caches_.begin(), caches_.end());
}

Place JobPaths::At(const std::string& path) const {
  const bool is_excluded = std::ranges::any_of(
      excluded_,
      [&path](const std::string& top) { return IsInOrBelow(path, top); });
  return {path, path,
          !is_excluded &&
              (!checkpoint::IsPrivatePath(task_, path) ||
               checkpoint::NodeEntries::OfTask().IsShared(path)) &&
              path.starts_with('/') &&
              !(path + "/").contains(fmt::format("/{}/", kPythonCache)) &&
              !checkpoint::IsSillyName(path.c_str())};
}

Place JobPaths::OfProcLink(const std::string& link) const {
  Place place = At(TargetOf(link));
  place.access = link;
  place.is_covered &=
      !place.path.ends_with(" (deleted)") || ReadInfo(place.path);
  return place;
}

Place JobPaths::OfFd(HostPid thread, int fd) const {
  return OfProcLink(StartOfLookup(thread, {fd}));
}

Result<Place> JobPaths::Resolve(HostPid thread, const FileName& name) const {
  if (name.path.empty()) {
    return OfFd(thread, name.fd);
  }
  const std::string container = task_.private_directories().empty()
                                    ? ""
                                    : checkpoint::ContainerOf(thread);
  SSI_ASSIGN(Place place, Walk(thread, name, container));
  if (container.empty() && place.is_covered && place.access == place.path &&
      RootAt(ProcPath(thread, "root")) != root_) {
    return CheckInContainer(thread, name, std::move(place));
  }
  return place;
}

// The kernel cannot do this for us: /dev/stdout and /proc/self would be ours.
Result<Place> JobPaths::Walk(HostPid thread, const FileName& name,
                             const std::string& root) const {
  const std::string start = StartOfLookup(thread, name);
  std::string path = name.path.starts_with('/') ? TopOf(root) : ReadLink(start);
  if (path.empty() && !StatFile(start)) {
    return Place();  // a bad fd
  }
  int links_left = 40;  // path_resolution(7)
  for (std::string rest = name.path; !rest.empty() && !path.empty();) {
    const std::string component = TakeComponent(rest);
    if (component.empty() || component == "." || component == "..") {
      path = component == ".." ? ParentWithin(root, path) : path;
      continue;
    }
    const std::string next = std::filesystem::path(path) / component;
    const std::string outside = OutsideOfContainer(next);
    const std::string target =
        rest.empty() && !name.follows ? "" : TargetFor(thread, root, outside);
    if (target.empty()) {
      path = next;
    } else if (links_left-- == 0) {
      return Place();
    } else if (rest.empty() && outside.starts_with("/proc/")) {
      return OfProcLink(outside);
    } else {
      path = target.starts_with('/') ? "/" : path;
      rest = target + "/" + rest;
    }
  }
  if (path.empty() || path.size() >= PATH_MAX) {
    return Fail(ErrorCode::kUnsupported,
                "the job changes a file whose path is too long");
  }
  return At(OutsideOfContainer(std::move(path)));
}

}  // namespace ssi::undo
