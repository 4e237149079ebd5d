// Server side of `ssictl mount`: executes a wire::FileCall from another node as
// local syscalls, with this process's credentials. Called by the file host
// (file_host.cc).
#ifndef SSI_FS_MOUNT_FILE_CALLS_H_
#define SSI_FS_MOUNT_FILE_CALLS_H_

#include <string>

#include "base/result.h"
#include "fs/mount/served_files.h"
#include "proto/files.pb.h"

namespace ssi::mfs {

// A file host answers a longer read only in part.
inline constexpr std::size_t kMaxReadSize = std::size_t{512} << 10;

// Each call first gets a descriptor for its inode, and then works on that, so
// that no rename can lead it to another file.
//
// Owner:   FileHost.
// Threads: any.
class FileCalls {
 public:
  wire::FileAnswer Make(const wire::FileCall& call);
  [[nodiscard]] ServedFiles& files() { return files_; }

 private:
  using File = ServedFiles::File;
  struct Entry {
    File directory;
    std::string name;
  };

  Result<File> Resolve(const std::string& path, const wire::KnownInode& known,
                       int flags);
  Result<Entry> ResolveEntry(const std::string& path,
                             const wire::KnownInode& directory);
  Status Dispatch(const wire::FileCall& call, wire::FileAnswer& answer);
  Status LookUp(const wire::FileCall& call, wire::FileAnswer& answer);
  UniqueFd ShareParked(const wire::FileCall& call, int flags);
  Status Open(const wire::FileCall& call, wire::FileAnswer& answer);
  void ReleaseOnNfs(const Entry& entry);
  Status ChangeEntry(const wire::FileCall& call);
  Status Link(const wire::FileCall& call);

  ServedFiles files_;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_FILE_CALLS_H_
