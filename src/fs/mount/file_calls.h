// Server side of `ssictl mount`: executes a wire::FileCall from another node as
// a local syscall, with this process's credentials, and keeps the table of open
// files. Called by the file host (file_host.cc).
#ifndef SSI_FS_MOUNT_FILE_CALLS_H_
#define SSI_FS_MOUNT_FILE_CALLS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "proto/files.pb.h"

namespace ssi::mfs {

// Owner:   FileHost.
// Threads: any.
class FileCalls {
 public:
  wire::FileAnswer Make(const wire::FileCall& call);

 private:
  using File = std::shared_ptr<const UniqueFd>;
  void Open(const wire::FileCall& call, wire::FileAnswer& answer);
  void Close(std::uint64_t file, wire::FileAnswer& answer);
  // Returns null for an unknown handle.
  File Find(std::uint64_t file);

  std::mutex mutex_;
  std::map<std::uint64_t, File> files_;  // guarded by mutex_
  // Starts at random, so that a handle from a previous file host fails with
  // EBADF instead of naming another file. Guarded by mutex_.
  std::uint64_t last_ = RandomId() / 2;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_FILE_CALLS_H_
