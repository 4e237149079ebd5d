#include "base/container_paths.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <mutex>
#include <optional>

namespace ssi {

namespace {

// Returns what follows `directory` in `path`: nothing, or a slash and more.
std::optional<std::string> PartBelow(const std::string& path,
                                     const std::string& directory) {
  if (directory == "/") {
    return path == "/" ? "" : path;
  }
  return (path + "/").starts_with(directory + "/")
             ? std::optional(path.substr(directory.size()))
             : std::nullopt;
}

bool NameSameFile(const std::string& one, const std::string& other) {
  struct stat first {};
  struct stat second {};
  return ::stat(one.c_str(), &first) == 0 &&
         ::stat(other.c_str(), &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

// The nearest mount counts: the task's /tmp, and not the disk that holds it.
std::string SourceOfBind(const MountedFileSystem& bind, const Mounts& mounts) {
  std::string source = bind.point;
  std::size_t shortest = SIZE_MAX;
  for (const auto& [id, mount] : mounts) {
    const auto rest =
        mount.device == bind.device && ContainerRootOf(mount.point).empty()
            ? PartBelow(bind.root, mount.root)
            : std::nullopt;
    if (!rest) {
      continue;
    }
    const std::string path =
        mount.point == "/" && !rest->empty() ? *rest : mount.point + *rest;
    const bool is_better = rest->size() < shortest ||
                           bind.point == ContainerRootOf(bind.point) + path;
    if (is_better && NameSameFile(path, bind.point)) {
      source = path;
      shortest = rest->size();
    }
  }
  return source;
}

}  // namespace

std::string ContainerRootOf(const std::string& path) {
  return path.starts_with(kContainerDirectory)
             ? path.substr(0, path.find('/', kContainerDirectory.size()))
             : "";
}

std::map<std::string, std::string> ReadContainerBinds(const std::string& root) {
  const Mounts mounts = ReadMounts().value_or(Mounts());
  std::map<std::string, std::string> binds;
  for (const auto& [id, mount] : mounts) {
    // A later mount may hide it.
    struct statx seen {};
    if (ContainerRootOf(mount.point) == root &&
        StatWithMount(AT_FDCWD, mount.point.c_str(),
                      AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC, 0, seen) &&
        seen.stx_mnt_id == id) {
      binds[mount.point] = SourceOfBind(mount, mounts);
    }
  }
  return binds;
}

static std::string ResolveBind(std::string path) {
  const std::string root = ContainerRootOf(path);
  if (root.empty()) {
    return path;
  }
  constexpr std::size_t kMaxKnown = 256;
  static std::mutex mutex;
  static std::map<std::string, std::map<std::string, std::string>> known;
  const std::scoped_lock lock(mutex);
  if (known.size() > kMaxKnown) {
    known.clear();
  }
  auto& binds = known[root];
  if (binds.empty()) {
    binds = ReadContainerBinds(root);
  }
  for (auto at = binds.rbegin(); at != binds.rend(); ++at) {  // innermost first
    if (const auto rest = PartBelow(path, at->first)) {
      return at->second == "/" && !rest->empty() ? *rest : at->second + *rest;
    }
  }
  return path;
}

void ResolveContainerBinds() {
  bind_resolver = ResolveBind;
}

bool MayBeInImage(const std::string& path) {
  constexpr long kFuseMagic = 0x65735546;
  struct statfs system {};
  return path.starts_with(kContainerDirectory) ||
         (bind_resolver != nullptr && path.starts_with("/proc/") &&
          ::statfs(path.c_str(), &system) == 0 &&
          (system.f_type == OVERLAYFS_SUPER_MAGIC ||
           system.f_type == kFuseMagic));
}

}  // namespace ssi
