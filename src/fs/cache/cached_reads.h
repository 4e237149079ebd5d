// The files that one migrated process reads through the read cache, seen from
// home. Keeps each open in the supervisor for as long as the process has it
// open, and no longer.
#ifndef SSI_FS_CACHE_CACHED_READS_H_
#define SSI_FS_CACHE_CACHED_READS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "base/ids.h"
#include "fs/cache/home_cache.h"
#include "fs/mapped/mapped_files.h"
#include "process/image.h"

namespace ssi {

// Owner:   the process's HomeFiles.
// Threads: event loop thread only.
class CachedReads {
 public:
  // `cache` is null if the job has none; Add must not be called then.
  CachedReads(HomeCache* cache, HostPid pid, const MappedFiles& mapped)
      : cache_(cache), pid_(pid), mapped_(mapped) {}

  // Fills in the version and size of `file`, or returns why it is not cached.
  SlowCause Add(SharedFile& file, const FileSystemType& type);
  // The start of the file just added, if it is at hand and no node has it.
  [[nodiscard]] std::vector<std::byte> FirstBytes() const;

  // Called before home executes a forwarded call.
  void BeforeCall(std::uint64_t id, std::span<const std::byte> payload);
  // Called before the process may write to `fd` without waiting for home.
  void BeforeWriteBehind(int fd);
  // Checks the files whose readers can learn something from a message to this
  // process without asking home.
  void Check() const;

  void DropClosed();
  // Called when the process is no longer away.
  void Clear();

 private:
  struct File {
    HomeCache::Handle handle;
    int fd = -1;              // any of the process's fds for it
    std::uint64_t inode = 0;  // as in fdinfo
    bool is_on_nfs = false;
    bool has_duplicates = false;
  };

  [[nodiscard]] std::optional<std::uint64_t> InodeOf(int fd) const;
  void FindDuplicate(File& file, int first, int last) const;
  // Releases the files that are open under no other fds than these.
  void Close(int first, int last);

  HomeCache* cache_;
  HostPid pid_;
  const MappedFiles& mapped_;
  std::vector<File> files_;
  std::set<int> write_behind_fds_;    // some may have been closed since
  std::set<std::int32_t> replacing_;  // threads whose last call was a dup2
};

}  // namespace ssi

#endif  // SSI_FS_CACHE_CACHED_READS_H_
