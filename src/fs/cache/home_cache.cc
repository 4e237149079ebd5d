#include "fs/cache/home_cache.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <chrono>
#include <ctime>

#include <fmt/format.h>

#include "base/fd_reserve.h"
#include "fs/cache/nfs_attributes.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Each takes an inotify watch at home, and an fd on the nodes that cache it.
constexpr std::size_t kMaxCachedVersions = 1024;
// The first read of a file that has just changed waits at most this long.
constexpr Nanos kMaxTimeToSettle = 100ms;
constexpr Nanos kRenewalTick = 250ms;
constexpr Nanos kMaxRenewalInterval = 750ms;

// Whether no process has a local file open for writing. This cannot be tested
// for other users' files, which must instead have been unchanged for a while.
bool HasNoWriters(const UniqueFd& file) {
  if (const auto open = IsOpenToWrite(file)) {
    return !*open;
  }
  constexpr std::time_t kMinAgeSeconds = 3600;
  struct stat info {};
  return ::fstat(file.get(), &info) == 0 &&
         std::max(info.st_mtime, info.st_ctime) + kMinAgeSeconds <
             std::time(nullptr);
}

}  // namespace

HomeCache::HomeCache(Loop& loop, FileWatch& watch,
                     FileVersions::OnStale on_stale)
    : watch_(watch),
      on_stale_(std::move(on_stale)),
      timer_(loop),
      workers_(loop) {}

HomeCache::Key HomeCache::KeyOf(const CachedVersion& version) {
  return {version.identity().device, version.identity().inode};
}

// Returns null for a stale version.
HomeCache::Entry* HomeCache::FindEntry(const CachedVersion& version) {
  const auto found = entries_.find(KeyOf(version));
  return found != entries_.end() && found->second.version.get() == &version
             ? &found->second
             : nullptr;
}

std::shared_ptr<CachedVersion> HomeCache::FindVersion(Key key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : found->second.version;
}

// ---- opening ----------------------------------------------------------------

std::expected<HomeCache::Handle, SlowCause> HomeCache::Acquire(
    const std::string& link, const FileSystemType& type) {
  struct statx info {};
  if (::statx(AT_FDCWD, link.c_str(), AT_STATX_DONT_SYNC, STATX_INO, &info) !=
      0) {
    return std::unexpected(SlowCause::kCannotWatch);
  }
  const Key key{::makedev(info.stx_dev_major, info.stx_dev_minor),
                info.stx_ino};
  if (type.Has(FileSystemType::kCloseToOpen) && LifetimeOn(key.first) == 0s) {
    return std::unexpected(SlowCause::kNoAttributeCache);
  }
  const std::string path = TargetOf(link);
  const auto known = FindVersion(key);
  CachedVersion::Fd fd = known ? known->FindFd(path) : nullptr;
  if (!fd) {
    // A duplicate would keep the program's locks alive (flock(2)).
    auto own = Open(link, O_RDONLY | O_NONBLOCK | O_NOCTTY);
    if (!own || !CheckDescriptorHeadroom()) {
      return std::unexpected(SlowCause::kCannotWatch);
    }
    fd = std::make_shared<const UniqueFd>(*std::move(own));
  }
  if (known) {
    known->AddFd(path, fd);
    Revalidate(*known, *fd);
  }
  watch_.Look();  // a writer that has just closed the file
  const bool is_new = !entries_.contains(key);
  if (const SlowCause cause = is_new ? Add(key, *fd, type) : SlowCause::kNone;
      cause != SlowCause::kNone) {
    return std::unexpected(cause);
  }
  Entry& entry = entries_.at(key);
  entry.version->AddFd(path, fd);
  // With nocto an open renews nothing, so it must not postpone the renewal.
  if (!entry.lifetime || open_on_nfs_.insert(key).second) {
    entry.validated_at = clock_.Boot();
  }
  StartTimer();
  return Handle{entry.version, fd, is_new};
}

// Catches up on the checks that are skipped while a file is closed.
void HomeCache::Revalidate(const CachedVersion& version, const UniqueFd& file) {
  if (StatIdentity(file, AT_STATX_SYNC_AS_STAT) != version.identity() ||
      (!entries_.at(KeyOf(version)).lifetime && !HasNoWriters(file))) {
    Invalidate(version);
  }
}

SlowCause HomeCache::Add(Key key, const UniqueFd& file,
                         const FileSystemType& type) {
  // The watch comes first, or a writer could slip in between.
  auto watched = watch_.Watch(
      file, [this, key](FileWatch::What what) { OnEvent(key, what); });
  const auto identity = StatIdentity(file, AT_STATX_SYNC_AS_STAT);
  if (!watched || !identity || Key(identity->device, identity->inode) != key) {
    return SlowCause::kCannotWatch;
  }
  const bool is_nfs = type.Has(FileSystemType::kCloseToOpen);
  const Nanos time_to_settle =
      is_nfs ? TimeToSettle(Nanos(identity->ctime_ns), clock_.Real()) : 0s;
  if (is_nfs ? time_to_settle > kMaxTimeToSettle : !HasNoWriters(file)) {
    return SlowCause::kMayChange;
  }
  if (!MakeRoom()) {
    return SlowCause::kCannotWatch;
  }
  const auto version = std::make_shared<CachedVersion>(
      FileVersions::NewNumber(), *identity, time_to_settle);
  versions_->Add(version);
  entries_[key] = {
      version, *std::move(watched),
      is_nfs ? std::optional(LifetimeOn(key.first)) : std::nullopt};
  return SlowCause::kNone;
}

// Evicts the closed file that was least recently used.
bool HomeCache::MakeRoom() {
  if (entries_.size() < kMaxCachedVersions) {
    return true;
  }
  const Entry* oldest = nullptr;
  for (const auto& [key, entry] : entries_) {
    if ((oldest == nullptr || entry.validated_at < oldest->validated_at) &&
        !entry.version->AnyFd()) {
      oldest = &entry;
    }
  }
  if (oldest == nullptr) {
    return false;
  }
  Invalidate(*oldest->version);
  return true;
}

// By device, because an inherited fd may be from another mount namespace.
Nanos HomeCache::LifetimeOn(std::uint64_t device) {
  const auto has_device = [name =
                               fmt::format("{}:{}", major(device),
                                           minor(device))](const auto& item) {
    return item.second.device == name;
  };
  if (clock_.Boot() - mounts_read_at_ > 1s ||
      std::ranges::none_of(mounts_, has_device)) {
    mounts_ = ReadMounts().value_or(Mounts());
    mounts_read_at_ = clock_.Boot();
  }
  const auto mount = std::ranges::find_if(mounts_, has_device);
  return mount == mounts_.end() ? 0s : AttributeLifetime(mount->second.options);
}

// ---- changes ----------------------------------------------------------------

void HomeCache::Invalidate(const CachedVersion& version) {
  if (FindEntry(version) != nullptr) {
    const auto stale = entries_.extract(KeyOf(version));
    open_on_nfs_.erase(stale.key());
    on_stale_(version.number());
  }
}

void HomeCache::OnEvent(Key key, FileWatch::What what) {
  const auto version = FindVersion(key);
  if (!version) {
    return;
  }
  const auto local = entries_.at(key).lifetime ? nullptr : version->AnyFd();
  if (what == FileWatch::What::kWritten || (local && !HasNoWriters(*local))) {
    Invalidate(*version);
  }
}

void HomeCache::Check(const CachedVersion& version) {
  const Entry* entry = FindEntry(version);
  if (entry == nullptr || !entry->lifetime) {
    return;
  }
  const auto fd = version.AnyFd();
  if (!fd) {
    open_on_nfs_.erase(KeyOf(version));
  } else if (clock_.Boot() - entry->validated_at > *entry->lifetime ||
             !entry->version->IsUnchangedOnClient(*fd)) {
    Invalidate(version);
  }
}

void HomeCache::CheckAll() {
  for (auto at = open_on_nfs_.begin(); at != open_on_nfs_.end();) {
    const Key key = *at++;
    Check(*entries_.at(key).version);
  }
}

void HomeCache::StartTimer() {
  if (timer_.running() || !NeedsChecks()) {
    return;
  }
  timer_.Start(kRenewalTick, [this] {
    watch_.Look();
    CheckAll();
    std::map<std::uint64_t, Versions> due;
    for (const Key& key : open_on_nfs_) {
      const Entry& entry = entries_.at(key);
      if (!renewing_.contains(key.first) &&
          clock_.Boot() - entry.validated_at >=
              std::min(*entry.lifetime / 4, kMaxRenewalInterval)) {
        due[key.first].push_back(entry.version);
      }
    }
    for (const auto& [device, versions] : due) {
      Renew(device, versions);
    }
    StartTimer();
  });
}

// One thread for each file system, so that a dead server affects no other.
void HomeCache::Renew(std::uint64_t device, const Versions& due) {
  renewing_.insert(device);
  workers_.Run<Versions>(
      [due] {
        Versions changed = due;
        std::erase_if(changed, [](const auto& version) {
          const auto fd = version->AnyFd();
          return !fd ||
                 StatIdentity(*fd, AT_STATX_FORCE_SYNC) == version->identity();
        });
        return changed;
      },
      [this, device, due, began = clock_.Boot()](const Versions& changed) {
        renewing_.erase(device);
        for (const auto& version : changed) {
          Invalidate(*version);
        }
        for (const auto& version : due) {
          if (Entry* entry = FindEntry(*version)) {
            entry->validated_at = std::max(entry->validated_at, began);
          }
        }
      });
}

}  // namespace ssi
