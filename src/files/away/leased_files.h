// Remote side of read leases (files/home/file_leases.h). Opens a leased home
// file on the sandbox's FUSE mount, so that the guest reads it through this
// node's page cache and only missing data comes from home. Used by RemoteFiles.
#ifndef SSI_FILES_AWAY_LEASED_FILES_H_
#define SSI_FILES_AWAY_LEASED_FILES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "files/away/file_server.h"
#include "files/away/guest_interfaces.h"
#include "process/image.h"

namespace ssi {

// Owner:   the guest's RemoteFiles.
// Threads: event loop thread only.
class LeasedFiles {
 public:
  // `changed` is called with the lease id before the guest reads from a file
  // that has changed since it was leased.
  LeasedFiles(GuestProcessInterface& guest,
              std::function<void(std::uint32_t)> changed)
      : guest_(guest),
        changed_(std::make_shared<const Changed>(std::move(changed))) {}
  ~LeasedFiles();
  LeasedFiles(const LeasedFiles&) = delete;
  LeasedFiles& operator=(const LeasedFiles&) = delete;
  LeasedFiles(LeasedFiles&&) = delete;
  LeasedFiles& operator=(LeasedFiles&&) = delete;

  // `file` must have a lease.
  Result<UniqueFd> Open(const SharedFile& file);
  // Stores the first bytes of a file that is about to be opened.
  void OnBegin(std::uint32_t lease, std::span<const std::byte> bytes) {
    begins_[lease].assign(reinterpret_cast<const char*>(bytes.data()),
                          bytes.size());
  }

 private:
  using Changed = std::function<void(std::uint32_t)>;
  void OnClosed(std::uint32_t lease);

  GuestProcessInterface& guest_;
  std::shared_ptr<const Changed> changed_;
  std::shared_ptr<FileServer> server_;
  std::map<std::uint32_t, std::uint64_t> served_;  // lease id -> FileServer id
  std::map<std::uint32_t, std::string> begins_;    // lease id -> first bytes
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_LEASED_FILES_H_
