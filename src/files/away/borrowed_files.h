#ifndef SSI_FILES_AWAY_BORROWED_FILES_H_
#define SSI_FILES_AWAY_BORROWED_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "files/away/file_server.h"
#include "files/away/ties.h"
#include "process/image.h"
#include "process/lent_part.h"
#include "proto/session.pb.h"

namespace ssi {

// Files of home that home lends a guest: the guest has them open here, and this
// node's kernel reads them. Home brings the bytes that are not here yet.
//
// Owner:   the guest's AwayFiles.
// Threads: the loop's.
class BorrowedFiles {
 public:
  explicit BorrowedFiles(FileHolder& guest) : guest_(guest) {}
  ~BorrowedFiles();
  BorrowedFiles(const BorrowedFiles&) = delete;
  BorrowedFiles& operator=(const BorrowedFiles&) = delete;
  BorrowedFiles(BorrowedFiles&&) = delete;
  BorrowedFiles& operator=(BorrowedFiles&&) = delete;

  // One that is lent.
  Result<UniqueFd> Open(const SharedFile& file);
  // A part of one.
  void OnPart(const LentPart& part, std::span<const std::byte> bytes);

 private:
  void Ask(std::uint32_t lent, const ServedFile::Question& question);
  void OnClosed(std::uint32_t lent);

  FileHolder& guest_;
  std::shared_ptr<FileServer> server_;
  std::map<std::uint32_t, std::uint64_t> served_;  // home's numbers, and there
  std::map<std::uint32_t, std::string> begins_;    // of those to be opened
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_BORROWED_FILES_H_
