// Server side of the file data protocol (files/file_data.h). Answers a remote
// job's requests for ranges of leased and mapped home files with pread(2).
// RemoteJobLink runs it on the thread of a bulk connection.
#ifndef SSI_FILES_HOME_FILE_DATA_SERVER_H_
#define SSI_FILES_HOME_FILE_DATA_SERVER_H_

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>

#include "base/unique_fd.h"
#include "files/file_data.h"
#include "fs/file_hash.h"
#include "proto/bulk_stream.h"
#include "stand_in/file_versions.h"

namespace ssi {

struct ExportedFile {
  // Expires when the file is no longer mapped or leased.
  std::weak_ptr<const UniqueFd> descriptor{};
  std::optional<FileIdentity> when_leased{};
};

// Holds the home files that one remote job may read.
//
// Owner:   shared by the RemoteJobLink and the connection's thread.
// Threads: any.
class FileDataServer {
 public:
  explicit FileDataServer(std::shared_ptr<const FileVersions> mapped)
      : mapped_(std::move(mapped)) {}

  void Give(std::uint32_t file, ExportedFile given);
  // Answers requests until the connection breaks. Blocks on disk I/O.
  void Serve(proto::BulkStream& stream);

 private:
  ExportedFile Find(std::uint32_t file);
  FileDataReply Read(const FileDataRequest& wanted, std::span<std::byte> into);

  std::shared_ptr<const FileVersions> mapped_;
  std::mutex mutex_;
  std::condition_variable given_;
  std::map<std::uint32_t, ExportedFile> files_;  // guarded by mutex_
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_FILE_DATA_SERVER_H_
