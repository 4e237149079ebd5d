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
#include "files/away/ties.h"
#include "process/image.h"

namespace ssi {

// Files of home that home lends a guest: the guest has them open here, and this
// node's kernel reads them. Home brings the bytes that are not here yet.
//
// Owner:   the guest's AwayFiles.
// Threads: the loop's.
class LeasedFiles {
 public:
  // `changed`: bytes of that one are about to be read that were not lent.
  LeasedFiles(FileHolder& guest, std::function<void(std::uint32_t)> changed)
      : guest_(guest),
        changed_(std::make_shared<const Changed>(std::move(changed))) {}
  ~LeasedFiles();
  LeasedFiles(const LeasedFiles&) = delete;
  LeasedFiles& operator=(const LeasedFiles&) = delete;
  LeasedFiles(LeasedFiles&&) = delete;
  LeasedFiles& operator=(LeasedFiles&&) = delete;

  // One that is lent.
  Result<UniqueFd> Open(const SharedFile& file);
  // The first bytes of one that is about to be opened.
  void OnBegin(std::uint32_t lease, std::span<const std::byte> bytes) {
    begins_[lease].assign(reinterpret_cast<const char*>(bytes.data()),
                         bytes.size());
  }

 private:
  using Changed = std::function<void(std::uint32_t)>;
  void OnClosed(std::uint32_t lease);

  FileHolder& guest_;
  std::shared_ptr<const Changed> changed_;
  std::shared_ptr<FileServer> server_;
  std::map<std::uint32_t, std::uint64_t> served_;  // home's numbers, and there
  std::map<std::uint32_t, std::string> begins_;    // of those to be opened
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_LEASED_FILES_H_
