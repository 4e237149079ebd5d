// A file that is open in `ssictl mount`, and whether this node's page cache may
// hold it.
#ifndef SSI_FS_MOUNT_OPEN_FILE_H_
#define SSI_FS_MOUNT_OPEN_FILE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "fs/mount/file_host_client.h"
#include "fs/mount/mount.h"

namespace ssi::mfs {

// A handle on a node, or the contents of a file or directory of the mount's
// own.
struct OpenFile {
  std::shared_ptr<FileHostClient> node{};
  std::uint64_t handle = 0;
  bool bypasses_cache = false;
  bool is_wal_index = false;
  std::string text{};
  std::vector<std::string> names{};
};

// Whether the kernel has asked to interrupt the request that is being served.
using IsInterrupted = std::function<bool()>;

// SQLite's processes map this file, and hold a lock on it while they do.
inline bool IsWalIndex(std::string_view name) {
  return name.ends_with("-shm");
}

struct CacheFacts {
  int flags = 0;  // of open(2)
  bool is_empty = false;
  bool is_wal_index = false;
  bool is_read_only = false;  // for this user
  // A process that returns home maps its files anew, which no change since
  // their first open may prevent.
  bool is_open_with_cache = false;
  SharedMappings mappings = SharedMappings::kOnlyExact;
};

// The page cache splits a write at a page boundary, so that another's append
// can land within it. Its pages do not follow the node either, and the kernel
// does not tell when they are mapped. So files bypass it (FOPEN_DIRECT_IO),
// which makes a shared mapping fail with ENODEV.
bool MayUsePageCache(const CacheFacts& file);

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_OPEN_FILE_H_
