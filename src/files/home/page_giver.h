#ifndef SSI_FILES_HOME_PAGE_GIVER_H_
#define SSI_FILES_HOME_PAGE_GIVER_H_

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>

#include "base/unique_fd.h"
#include "files/file_bytes.h"
#include "fs/file_hash.h"
#include "proto/bulk_stream.h"
#include "stand_in/file_versions.h"

namespace ssi {

struct GivenFile {
  // Gone: nobody has it mapped or lent any more.
  std::weak_ptr<const UniqueFd> descriptor{};
  std::optional<FileIdentity> when_leased{};
};

// The files of home whose bytes a camp may ask for (files/file_bytes.h).
//
// Owner:   the camp's link, and the work on its connection.
// Threads: any.
class PageGiver {
 public:
  explicit PageGiver(std::shared_ptr<const FileVersions> mapped)
      : mapped_(std::move(mapped)) {}

  void Give(std::uint32_t file, GivenFile given);
  // Answers until the connection breaks. Waits for disks.
  void Serve(proto::BulkStream& stream);

 private:
  GivenFile Find(std::uint32_t file);
  GivenBytes Read(const WantedBytes& wanted, std::span<std::byte> into);

  std::shared_ptr<const FileVersions> mapped_;
  std::mutex mutex_;
  std::condition_variable given_;
  std::map<std::uint32_t, GivenFile> files_;  // guarded by mutex_
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_PAGE_GIVER_H_
