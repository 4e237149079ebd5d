#include "fs/shared/mount_directories.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/file_system_types.h"
#include "base/files.h"
#include "base/path_names.h"
#include "fs/shared/file_origin.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/name_hash.h"
#include "fs/shared/same_file.h"
#include "fs/shared/with_timeout.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// The fast path has room for 16 directories.
constexpr std::size_t kMaxFileSystems = 10;

struct FileSystem {
  SharedDirectory directory;
  std::uint64_t bytes = 0;
};

// Data is on the large ones, not on /boot or /run/user/1000. Returns them with
// longer paths first.
SharedDirectories KeepLargest(std::vector<FileSystem> file_systems) {
  std::ranges::sort(file_systems, [](const auto& one, const auto& other) {
    return one.bytes != other.bytes ? one.bytes > other.bytes
                                    : one.directory.path < other.directory.path;
  });
  file_systems.resize(std::min(file_systems.size(), kMaxFileSystems));
  SharedDirectories kept;
  for (FileSystem& one : file_systems) {
    kept.push_back(std::move(one.directory));
  }
  std::ranges::stable_sort(kept, std::greater(),
                           [](const auto& one) { return one.path.size(); });
  return kept;
}

// The way to such a mount leads through a file server.
bool IsBelowRemoteMount(const Mounts& mounts, const std::string& point) {
  return std::ranges::any_of(mounts, [&point](const auto& entry) {
    return IsInOrBelow(point, entry.second.point) &&
           FindFileSystemType(entry.second.type).sharing !=
               FileSystemType::Sharing::kLocal &&
           entry.second.point != "/" && entry.second.point != point;
  });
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
  return directories;
}

// Whether home reaches some of the files in `mount` by the same path.
bool IsMountedAtHome(const MountedFileSystem& mount, const FileQuestion& home) {
  const MachineNames machine = MachineNames::OfThisMachine();
  return std::ranges::any_of(home.file_systems(), [&](const auto& asked) {
    const std::size_t end = asked.source().find('\0');
    if (end == std::string::npos) {
      return false;
    }
    const std::string point = asked.source().substr(0, end);
    FileOrigin there{asked.source().substr(end + 1)};
    if (IsInOrBelow(point, mount.point)) {
      return OriginOf(mount, point, machine).IsSameAs(there);
    }
    if (!IsInOrBelow(mount.point, point)) {
      return false;
    }
    there.name += mount.point.substr(point == "/" ? 0 : point.size());
    return OriginOf(mount, mount.point, machine).IsSameAs(there);
  });
}

}  // namespace

std::string MountSourceOf(const std::string& control_socket) {
  return fmt::format("ssi:{:x}", mfs::HashOfName(control_socket));
}

std::string FindMountPoint(const Mounts& mounts, const std::string& source) {
  const auto found = std::ranges::find_if(mounts, [&source](const auto& entry) {
    return IsSsiMount(entry.second) && entry.second.source == source;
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

SharedDirectories InspectLocalFileSystems(const std::string& mount_point,
                                          const std::string& node,
                                          std::chrono::milliseconds limit,
                                          const FileQuestion& home) {
  auto look = [mount_point, node,
               home](CurrentPath&) -> Result<SharedDirectories> {
    SSI_ASSIGN(const Mounts mounts, ReadMounts());
    std::vector<FileSystem> reached;
    for (SharedDirectory& one : LocalFileSystems(mounts, mount_point, node)) {
      const std::string point = one.LocalPathOf(one.path);
      const auto root = StatFile(point);
      struct statvfs space{};
      if (root && S_ISDIR(root->mode) && root->mount == one.mount &&
          !IsMountedAtHome(mounts.at(one.mount), home) &&
          ::statvfs(point.c_str(), &space) == 0) {
        one.device = root->file_system;
        reached.push_back({.directory = std::move(one),
                           .bytes = space.f_blocks * space.f_frsize});
      }
    }
    return KeepLargest(std::move(reached));
  };
  return GetWithTimeout<SharedDirectories>(limit, std::move(look))
      .value_or(SharedDirectories());
}

// No file of the question refers to these entries. The source of each is the
// mount point, a null byte, and the name of its origin.
FileQuestion WithOwnMounts(FileQuestion question) {
  if (question.mount_point().empty()) {
    return question;
  }
  const MachineNames machine = MachineNames::OfThisMachine();
  const Mounts mounts = ReadMounts().value_or(Mounts());
  for (const auto& [id, mount] : mounts) {
    if (mount.type.starts_with("nfs") ||
        FindFileSystemType(mount.type).Has(FileSystemType::kReportsChanges)) {
      question.add_file_systems()->set_source(
          mount.point + '\0' + OriginOf(mount, mount.point, machine).name);
    }
  }
  return question;
}

std::optional<int> FindFdLockedInMount(HostPid pid) {
  const Mounts mounts = ParseMounts(ReadProc(pid, "mountinfo").value_or(""));
  for (const auto& [id, mount] : mounts) {
    const std::string locked =
        IsSsiMount(mount)
            ? ReadFile(mount.point + std::string(kLocksInMount)).value_or("")
            : "";
    if (locked.empty()) {
      continue;
    }
    for (const int fd : DescriptorsOf(pid)) {
      const FdInfo file = FdInfo::Read(pid, fd);
      if (file.mount == id &&
          ("\n" + locked)
              .contains(fmt::format("\n{}\n", file.inode.value_or(0)))) {
        return fd;
      }
    }
  }
  return std::nullopt;
}

bool IsOfOtherNode(const SharedDirectory& directory, const std::string& path,
                   std::string_view node) {
  return directory.IsInMount() && IsInOrBelow(path, directory.path) &&
         !IsInOrBelow(path, fmt::format("{}/{}", directory.path, node));
}

}  // namespace ssi
