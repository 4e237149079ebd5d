// Turns a node's own metadata of a file into what `ssictl mount` shows for it.
// Freestanding: both the guest supervisor and the fast path use it.
#ifndef SSI_FS_SHARED_MOUNT_VIEW_H_
#define SSI_FS_SHARED_MOUNT_VIEW_H_

#include <sys/stat.h>

#include <cstdint>

#include "fs/shared/inode_numbers.h"

namespace ssi::mfs {

struct MountView {
  static constexpr std::uint32_t kBlockSize = 4096;

  std::uint64_t node = 0;  // HashOfName

  [[nodiscard]] constexpr std::uint64_t InodeOf(std::uint64_t device,
                                                std::uint64_t inode) const {
    return UniqueInode(node, UniqueInode(device, inode));
  }

  // These leave the device to the caller.
  void Show(struct stat& info) const {
    info.st_ino = InodeOf(info.st_dev, info.st_ino);
    info.st_blksize = kBlockSize;
  }
  void Show(struct statx& info, std::uint64_t device) const {
    constexpr std::uint64_t kOfAllFileSystems =
        STATX_ATTR_AUTOMOUNT | STATX_ATTR_MOUNT_ROOT | STATX_ATTR_DAX;
    info.stx_mask &= STATX_BASIC_STATS | STATX_MNT_ID;
    info.stx_ino = InodeOf(device, info.stx_ino);
    info.stx_blksize = kBlockSize;
    info.stx_btime = {};
    info.stx_attributes = 0;
    info.stx_attributes_mask &= kOfAllFileSystems;
  }
};

}  // namespace ssi::mfs

#endif  // SSI_FS_SHARED_MOUNT_VIEW_H_
