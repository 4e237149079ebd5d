// Server side of the file data protocol (fs/file_data.h). Answers a remote
// job's requests for ranges of cached and mapped home files with pread(2).
// RemoteJobLink runs it on the thread of a bulk connection.
#ifndef SSI_FS_HOME_FILE_DATA_SERVER_H_
#define SSI_FS_HOME_FILE_DATA_SERVER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "fs/cache/cached_version.h"
#include "fs/file_data.h"
#include "fs/mapped/file_versions.h"
#include "proto/bulk_stream.h"

namespace ssi {

// Owner:   shared by the RemoteJobLink and the connection's thread.
// Threads: any.
class FileDataServer {
 public:
  FileDataServer(std::shared_ptr<const FileVersions> mapped,
                 std::shared_ptr<const CachedVersions> cached)
      : mapped_(std::move(mapped)), cached_(std::move(cached)) {}

  // The bytes sent to the node's read cache so far.
  [[nodiscard]] std::uint64_t cached_bytes() const { return cached_bytes_; }
  // Answers requests until the connection breaks. Blocks on disk I/O.
  void Serve(proto::BulkStream& stream);

 private:
  FileDataReply ReadCached(const FileDataRequest& wanted,
                           std::span<std::byte> into);
  FileDataReply Read(const FileDataRequest& wanted, std::span<std::byte> into);

  std::shared_ptr<const FileVersions> mapped_;
  std::shared_ptr<const CachedVersions> cached_;
  std::atomic<std::uint64_t> cached_bytes_{0};
};

}  // namespace ssi

#endif  // SSI_FS_HOME_FILE_DATA_SERVER_H_
