// Names where a file is stored in a way that does not depend on the node, from
// the mount table alone. `ssictl mount` uses it to find the paths that lead to
// one file on two nodes. No I/O.
#ifndef SSI_FS_SHARED_FILE_ORIGIN_H_
#define SSI_FS_SHARED_FILE_ORIGIN_H_

#include <string>

#include "base/mounts.h"

namespace ssi {

struct MachineNames {
  static MachineNames OfThisMachine();
  std::string boot_id;
  std::string host;
};

struct FileOrigin {
  // The file server or the running kernel's device, and the path there.
  std::string name;
  // For a file on a local disk: the name that NFS clients have for it.
  std::string exported_as{};

  [[nodiscard]] bool IsSameAs(const FileOrigin& other) const;
};

// `path` must be in or below the mount point.
FileOrigin OriginOf(const MountedFileSystem& mount, const std::string& path,
                    const MachineNames& machine);

bool IsSsiMount(const MountedFileSystem& mount);
// An `ssictl mount` does not count.
bool HasMountsInside(const Mounts& mounts, const std::string& directory);

}  // namespace ssi

#endif  // SSI_FS_SHARED_FILE_ORIGIN_H_
