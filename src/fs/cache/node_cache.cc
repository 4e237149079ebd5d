#include "fs/cache/node_cache.h"

#include <fcntl.h>
#include <sys/resource.h>

namespace ssi {

namespace {

// Data that was read ahead in vain, which the kernel cannot reclaim.
constexpr std::uint64_t kMaxUnreadBytes = 64 << 20;

// The guests need most of the supervisor's fds.
std::size_t MaxPinnedFiles() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur / 4 : 0;
}

}  // namespace

void NodeCache::SetFirstBytes(std::uint32_t version,
                              std::span<const std::byte> bytes) {
  first_bytes_ = {version,
                  {reinterpret_cast<const char*>(bytes.data()), bytes.size()}};
}

Result<UniqueFd> NodeCache::Open(std::uint32_t version, std::uint64_t size) {
  if (auto server = sandbox_.Server(); server != server_) {
    Clear();  // the old sandbox has died
    server_ = std::move(server);
  }
  if (!server_) {
    return Fail(ErrorCode::kUnsupported, "this node cannot serve files");
  }
  if (!entries_.contains(version)) {
    entries_.emplace(version, Serve(version, size));
  }
  Entry& entry = entries_.at(version);
  ++*entry.opens;
  auto opened = sandbox_.OpenServed(entry.name);
  server_->OnOpened(entry.name);
  server_->TrimBuffers(kMaxUnreadBytes);
  if (!opened) {
    OnClosed(version);
  } else if (!entry.pin.valid() && entries_.size() <= MaxPinnedFiles()) {
    entry.pin = UniqueFd(::fcntl(opened->get(), F_DUPFD_CLOEXEC, 0));
  }
  return opened;
}

NodeCache::Entry NodeCache::Serve(std::uint32_t version, std::uint64_t size) {
  const auto opens = std::make_shared<std::atomic<std::uint64_t>>(0);
  auto changed = [weak = std::weak_ptr(changed_), version] {
    if (const auto tell = weak.lock()) {
      (*tell)(version);
    }
  };
  const std::uint64_t name = server_->Add(
      size,
      first_bytes_.first == version ? std::exchange(first_bytes_, {}).second
                                    : "",
      {.fetch = home_.FetchOf({version, server_, changed, opens}),
       .closed = [this, version] {
         OnClosed(version);
       }});
  return {name, opens};
}

void NodeCache::Evict(std::uint32_t version) {
  if (const auto found = entries_.find(version); found != entries_.end()) {
    found->second.pin.Reset();
  }
}

void NodeCache::OnClosed(std::uint32_t version) {
  const auto found = entries_.find(version);
  if (found != entries_.end() && server_->RemoveIfClosed(found->second.name)) {
    entries_.erase(found);
  }
}

void NodeCache::Clear() {
  for (const auto& [version, entry] : std::exchange(entries_, {})) {
    server_->Remove(entry.name);
  }
}

}  // namespace ssi
