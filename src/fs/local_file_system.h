// Classifies file systems by their statfs(2) type. Used to decide whether
// leases, write-behind and shared mappings are safe for a file.
#ifndef SSI_FS_LOCAL_FILE_SYSTEM_H_
#define SSI_FS_LOCAL_FILE_SYSTEM_H_

#include <linux/magic.h>
#include <sys/statfs.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace ssi {

// Whether this is a local file system: a write only copies data into memory,
// and the kernel reports every change because no other machine writes to it.
inline bool IsLocal(const struct statfs& system) {
  static constexpr std::array<std::uint32_t, 4> kLocal = {
      EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC, TMPFS_MAGIC};
  return std::ranges::find(kLocal, static_cast<std::uint32_t>(system.f_type)) !=
         kLocal.end();
}

// Whether shared mappings of a file are coherent across nodes, because either
// one kernel holds all pages or a page is on one node at a time.
inline bool HasCoherentMappings(const struct statfs& system) {
  constexpr std::uint32_t kLustre = 0x0bd00bd0;
  constexpr std::uint32_t kGpfs = 0x47504653;
  const auto type = static_cast<std::uint32_t>(system.f_type);
  return IsLocal(system) || type == kLustre || type == kGpfs;
}

}  // namespace ssi

#endif  // SSI_FS_LOCAL_FILE_SYSTEM_H_
