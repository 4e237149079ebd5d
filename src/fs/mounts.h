// Parses /proc/self/mountinfo and classifies file system types by their cache
// coherence. Used to find shared directories, and by file inquiries and
// checkpoints.
#ifndef SSI_FS_MOUNTS_H_
#define SSI_FS_MOUNTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi {

struct MountedFileSystem {
  std::string type;     // "nfs4"
  std::string source;   // "server:/home"
  std::string point{};  // where it is mounted: "/home"
};
// By mount id, which statx(2) reports too.
using Mounts = std::map<std::uint64_t, MountedFileSystem>;

Mounts ParseMounts(std::string_view mountinfo);
// Never blocks on a file server.
Result<Mounts> ReadMounts();

// Whether `source` names a server that is the same for every node, so that
// equal sources mean the same file system.
bool NamesServer(std::string_view source);
// Whether another node's changes may take seconds to become visible.
bool IsWeaklyCoherent(std::string_view type);
// Whether this is a cluster file system, on which each node sees the writes of
// the others immediately.
bool IsClusterFileSystem(std::string_view type);

}  // namespace ssi

#endif  // SSI_FS_MOUNTS_H_
