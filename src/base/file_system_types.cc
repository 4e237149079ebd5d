#include "base/file_system_types.h"

#include <algorithm>
#include <array>

namespace ssi {

namespace {

constexpr auto kFileSystemTypes = [] {
  using Type = FileSystemType;
  using Sharing = Type::Sharing;
  constexpr unsigned kDisk =
      Type::kReportsChanges | Type::kBuffersWrites | Type::kCoherentMappings;
  constexpr unsigned kNfs =
      Type::kBuffersWrites | Type::kCopiesReads | Type::kCloseToOpen;
  // Of the rows with the same magic number, the first one counts.
  return std::to_array<Type>({
      {"ext4", 0xef53, Sharing::kLocal, kDisk | Type::kCopiesReads},
      {"ext3", 0xef53, Sharing::kLocal, kDisk | Type::kCopiesReads},
      {"ext2", 0xef53, Sharing::kLocal, kDisk | Type::kCopiesReads},
      {"xfs", 0x58465342, Sharing::kLocal, kDisk | Type::kCopiesReads},
      {"btrfs", 0x9123683e, Sharing::kLocal, kDisk | Type::kCopiesReads},
      {"tmpfs", 0x01021994, Sharing::kLocal, kDisk | Type::kCopiesReads},
      // The property direct=always makes ordinary reads pin pages.
      {"zfs", 0x2fc12fc1, Sharing::kLocal, kDisk},
      {"bcachefs", 0xca451a4e, Sharing::kLocal},
      {"f2fs", 0xf2f52010, Sharing::kLocal},
      {"exfat", 0x2011bab0, Sharing::kLocal},
      {"vfat", 0x4d44, Sharing::kLocal},
      {"overlay", 0x794c7630, Sharing::kLocal},
      {"ramfs", 0x858458f6, Sharing::kLocal},
      {"erofs", 0xe0f5e1e2, Sharing::kLocal},
      {"squashfs", 0x73717368, Sharing::kLocal, Type::kCopiesReads},
      {"devtmpfs", 0x01021994, Sharing::kLocal},
      {"devpts", 0x1cd1, Sharing::kLocal},
      {"proc", 0x9fa0, Sharing::kLocal, Type::kCopiesReads},
      {"sysfs", 0x62656572, Sharing::kLocal, Type::kCopiesReads},
      {"cgroup", 0x27e0eb, Sharing::kLocal, Type::kCopiesReads},
      {"cgroup2", 0x63677270, Sharing::kLocal, Type::kCopiesReads},
      {"lustre", 0x0bd00bd0, Sharing::kCoherent,
       Type::kBuffersWrites | Type::kCoherentMappings},
      {"gpfs", 0x47504653, Sharing::kCoherent,
       Type::kBuffersWrites | Type::kCoherentMappings},
      {"ceph", 0x00c36400, Sharing::kCoherent,
       Type::kBuffersWrites | Type::kAppendsRace},
      {"nfs", 0x6969, Sharing::kCached, kNfs},
      {"nfs4", 0x6969, Sharing::kCached, kNfs},
      {"beegfs", 0x19830326, Sharing::kCached,
       Type::kBuffersWrites | Type::kAppendsRace},
      // Their coherence depends on mount options, so the weaker kind is
      // assumed.
      {"wekafs", 0x18031977, Sharing::kCached, Type::kAppendsRace},
      {"panfs", 0xaad7aaea, Sharing::kCached, Type::kAppendsRace},
      {"dvs", 0x3e3f, Sharing::kCached, Type::kAppendsRace},
      {"cifs", 0xff534d42, Sharing::kCached},
      {"smb3", 0xfe534d42, Sharing::kCached},
      {"9p", 0x01021997, Sharing::kCached},
      {"fuse", 0x65735546, Sharing::kCached},
  });
}();

}  // namespace

FileSystemType FindFileSystemType(std::string_view name) {
  // "fuse.sshfs" is a subtype of "fuse".
  const auto* found = std::ranges::find(
      kFileSystemTypes, name.substr(0, name.find('.')), &FileSystemType::name);
  return found == kFileSystemTypes.end() ? FileSystemType() : *found;
}

FileSystemType FindFileSystemType(const struct statfs& system) {
  const auto* found = std::ranges::find(
      kFileSystemTypes, static_cast<std::uint32_t>(system.f_type),
      &FileSystemType::magic);
  return found == kFileSystemTypes.end() ? FileSystemType() : *found;
}

FileSystemType FileSystemTypeOf(int fd) {
  struct statfs system {};
  return ::fstatfs(fd, &system) == 0 ? FindFileSystemType(system)
                                     : FileSystemType();
}

}  // namespace ssi
