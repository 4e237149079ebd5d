#include "fs/shared/mount_directories.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/file_system_types.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/name_hash.h"
#include "fs/shared/same_file.h"
#include "fs/shared/with_timeout.h"

namespace ssi {

namespace {

// The fast path has room for 16 directories. The shortest paths are kept.
constexpr std::size_t kMaxFileSystems = 10;

// The way to such a mount leads through a file server.
bool IsBelowRemoteMount(const Mounts& mounts, const std::string& point) {
  return std::ranges::any_of(mounts, [&point](const auto& entry) {
    return IsInOrBelow(point, entry.second.point) &&
           FindFileSystemType(entry.second.type).sharing !=
               FileSystemType::Sharing::kLocal &&
           entry.second.point != "/" && entry.second.point != point;
  });
}

}  // namespace

std::string MountSourceOf(const std::string& control_socket) {
  return fmt::format("ssi:{:x}", mfs::HashOfName(control_socket));
}

std::string FindMountPoint(const Mounts& mounts, const std::string& source) {
  const auto found = std::ranges::find_if(mounts, [&source](const auto& entry) {
    return entry.second.type == "fuse.ssi" && entry.second.source == source;
  });
  return found == mounts.end() ? "" : found->second.point;
}

std::optional<SharedDirectory> InspectMount(const std::string& mount_point,
                                            std::chrono::milliseconds limit) {
  if (mount_point.empty()) {
    return std::nullopt;
  }
  const auto root = GetWithTimeout<FileStat>(
      limit, [mount_point](CurrentPath&) { return StatFile(mount_point); });
  if (!root || root->inode != mfs::HashOfName("/")) {
    return std::nullopt;
  }
  return SharedDirectory{.path = mount_point,
                         .mount = root->mount,
                         .device = root->file_system,
                         .waits = false,
                         .mount_prefix = mount_point};
}

SharedDirectories LocalFileSystems(const Mounts& mounts,
                                   const std::string& mount_point,
                                   const std::string& node) {
  const std::string prefix = fmt::format("{}/{}", mount_point, node);
  SharedDirectories directories;
  for (const auto& [id, mount] : mounts) {
    if (FindFileSystemType(mount.type).Has(FileSystemType::kReportsChanges) &&
        !IsInOrBelow(mount.point, "/proc") &&
        !IsInOrBelow(mount.point, "/sys") &&
        !IsBelowRemoteMount(mounts, mount.point)) {
      directories.push_back(
          {.path = mount.point == "/" ? prefix : prefix + mount.point,
           .mount = id,
           .waits = false,
           .mount_prefix = prefix});
    }
  }
  std::ranges::stable_sort(directories, std::greater(),
                           [](const auto& one) { return one.path.size(); });
  return directories;
}

SharedDirectories InspectLocalFileSystems(const std::string& mount_point,
                                          const std::string& node,
                                          std::chrono::milliseconds limit) {
  auto look = [mount_point, node](CurrentPath&) -> Result<SharedDirectories> {
    SSI_ASSIGN(const Mounts mounts, ReadMounts());
    SharedDirectories reached;
    for (SharedDirectory& one : LocalFileSystems(mounts, mount_point, node)) {
      const auto root = StatFile(one.LocalPathOf(one.path));
      if (root && S_ISDIR(root->mode) && root->mount == one.mount) {
        one.device = root->file_system;
        reached.push_back(std::move(one));
      }
    }
    reached.erase(reached.begin(),
                  reached.end() - static_cast<std::ptrdiff_t>(std::min(
                                      reached.size(), kMaxFileSystems)));
    return reached;
  };
  return GetWithTimeout<SharedDirectories>(limit, std::move(look))
      .value_or(SharedDirectories());
}

bool IsOfOtherNode(const SharedDirectory& directory, const std::string& path,
                   std::string_view node) {
  return directory.IsInMount() && IsInOrBelow(path, directory.path) &&
         !IsInOrBelow(path, fmt::format("{}/{}", directory.path, node));
}

}  // namespace ssi
