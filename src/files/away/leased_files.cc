#include "files/away/leased_files.h"

#include <utility>

#include "files/away/home_file_fetcher.h"
#include "files/away/local_files.h"

namespace ssi {

LeasedFiles::~LeasedFiles() {
  for (const auto& [lease, name] : served_) {
    server_->Remove(name);
  }
}

Result<UniqueFd> LeasedFiles::Open(const SharedFile& file) {
  const auto server = guest_.sandbox().Server();
  if (!server_) {
    server_ = server;
  }
  if (!server_ || server_ != server) {
    return Fail(ErrorCode::kUnsupported, "this node cannot serve files");
  }
  std::string begin = std::exchange(begins_, {})[file.lease];
  auto found = served_.find(file.lease);
  if (found == served_.end()) {
    auto changed = [weak = std::weak_ptr(changed_), lease = file.lease] {
      if (const auto tell = weak.lock()) {
        (*tell)(lease);
      }
    };
    const std::uint64_t name = guest_.local_files().home().ServeLeased(
        server_, file, std::move(begin), changed,
        [this, lease = file.lease] { OnClosed(lease); });
    found = served_.emplace(file.lease, name).first;
  }
  auto opened = guest_.sandbox().OpenServed(found->second);
  server_->OnOpened(found->second);
  return opened;
}

void LeasedFiles::OnClosed(std::uint32_t lease) {
  auto found = served_.find(lease);
  if (found != served_.end() && server_->RemoveIfClosed(found->second)) {
    served_.erase(found);
  }
}

}  // namespace ssi
