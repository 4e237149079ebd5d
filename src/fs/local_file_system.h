#ifndef SSI_FS_LOCAL_FILE_SYSTEM_H_
#define SSI_FS_LOCAL_FILE_SYSTEM_H_

#include <linux/magic.h>
#include <sys/statfs.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace ssi {

// On these a write just copies the bytes into memory, and the kernel tells of
// every change: nobody writes there from elsewhere.
inline bool IsLocal(const struct statfs& system) {
  static constexpr std::array<std::uint32_t, 4> kLocal = {
      EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC, TMPFS_MAGIC};
  return std::ranges::find(kLocal, static_cast<std::uint32_t>(system.f_type)) !=
         kLocal.end();
}

// On these all that have a file mapped see the same bytes at each moment, on
// whichever node: one kernel has them, or a page is with one node at a time.
inline bool IsMappedAlike(const struct statfs& system) {
  constexpr std::uint32_t kLustre = 0x0bd00bd0;
  constexpr std::uint32_t kGpfs = 0x47504653;
  const auto type = static_cast<std::uint32_t>(system.f_type);
  return IsLocal(system) || type == kLustre || type == kGpfs;
}

}  // namespace ssi

#endif  // SSI_FS_LOCAL_FILE_SYSTEM_H_
