#include "files/away/borrowed_files.h"

#include <utility>

#include "files/away/home_bytes.h"
#include "files/away/local_files.h"

namespace ssi {

BorrowedFiles::~BorrowedFiles() {
  for (const auto& [lent, name] : served_) {
    server_->Remove(name);
  }
}

Result<UniqueFd> BorrowedFiles::Open(const SharedFile& file) {
  const auto server = guest_.sandbox().Server();
  if (!server_) {
    server_ = server;
  }
  if (!server_ || server_ != server) {
    return Fail(ErrorCode::kUnsupported, "this node cannot serve files");
  }
  std::string begin = std::exchange(begins_, {})[file.lent];
  auto found = served_.find(file.lent);
  if (found == served_.end()) {
    auto changed = [weak = std::weak_ptr(changed_), lent = file.lent] {
      if (const auto tell = weak.lock()) {
        (*tell)(lent);
      }
    };
    const std::uint64_t name = guest_.local_files().home().ServeLent(
        server_, file, std::move(begin), changed,
        [this, lent = file.lent] { OnClosed(lent); });
    found = served_.emplace(file.lent, name).first;
  }
  auto opened = guest_.sandbox().OpenServed(found->second);
  server_->OnOpened(found->second);
  return opened;
}

void BorrowedFiles::OnClosed(std::uint32_t lent) {
  auto found = served_.find(lent);
  if (found != served_.end() && server_->RemoveIfClosed(found->second)) {
    served_.erase(found);
  }
}

}  // namespace ssi
