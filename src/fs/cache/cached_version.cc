#include "fs/cache/cached_version.h"

#include <fcntl.h>

#include <thread>

#include "fs/cache/nfs_attributes.h"

namespace ssi {

void CachedVersion::AddFd(const std::string& path, const Fd& fd) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(fds_, [](const auto& item) { return item.second.expired(); });
  fds_[path] = fd;
}

CachedVersion::Fd CachedVersion::FindFd(const std::string& path) const {
  const std::scoped_lock lock(mutex_);
  const auto found = fds_.find(path);
  return found == fds_.end() ? nullptr : found->second.lock();
}

CachedVersion::Fd CachedVersion::AnyFd() const {
  const std::scoped_lock lock(mutex_);
  for (const auto& [path, weak] : fds_) {
    if (Fd fd = weak.lock()) {
      return fd;
    }
  }
  return nullptr;
}

bool CachedVersion::IsUnchangedOnClient(const UniqueFd& file) {
  const ClientPages pages = PagesOnClient(file, identity_);
  if (pages != ClientPages::kDropped) {
    return pages == ClientPages::kKept;
  }
  Fetched before = Fetched::kNothing;
  fetched_.compare_exchange_strong(before, Fetched::kFreshPages);
  return before != Fetched::kEarlierPages &&
         IsUnchangedOnServer(file, identity_);
}

CachedVersion::Fd CachedVersion::SettledFd() {
  Fetched before = Fetched::kNothing;
  fetched_.compare_exchange_strong(before, Fetched::kEarlierPages);
  if (is_settled_) {
    return AnyFd();
  }
  std::this_thread::sleep_until(settles_at_);
  Fd fd = AnyFd();
  if (fd && StatIdentity(*fd, AT_STATX_FORCE_SYNC)) {
    is_settled_ = true;
  }
  return fd;
}

void CachedVersions::Add(const std::shared_ptr<CachedVersion>& version) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(versions_,
                [](const auto& item) { return item.second.expired(); });
  versions_[version->number()] = version;
}

std::shared_ptr<CachedVersion> CachedVersions::Find(
    std::uint32_t number) const {
  const std::scoped_lock lock(mutex_);
  const auto found = versions_.find(number);
  return found == versions_.end() ? nullptr : found->second.lock();
}

}  // namespace ssi
