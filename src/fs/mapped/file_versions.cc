#include "fs/mapped/file_versions.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <span>
#include <utility>

#include <xxhash.h>

#include "base/clock.h"
#include "fs/mapped/file_writers.h"
#include "fs/shared/file_stat.h"

namespace ssi {
namespace {

// Compares the cached attributes, as a mapping on this node would. Ignores the
// ctime, which a rename changes.
bool DiffersFrom(const UniqueFd& file, const FileIdentity& was) {
  struct statx now {};
  return ::statx(file.get(), "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
                 STATX_SIZE | STATX_MTIME, &now) == 0 &&
         (now.stx_size != was.size ||
          InNanos(timespec{now.stx_mtime.tv_sec, now.stx_mtime.tv_nsec})
                  .count() != was.mtime_ns);
}

bool ReadWithHoles(int fd, std::uint64_t offset, std::span<std::byte> out) {
  while (!out.empty()) {
    const ssize_t result =
        ::pread(fd, out.data(), out.size(), static_cast<off_t>(offset));
    if (result == 0) {
      return false;
    }
    auto size = static_cast<std::size_t>(result);
    if (result < 0) {
      size = std::min<std::size_t>(out.size(), kPageSize);
      std::ranges::fill(out.first(size), std::byte{});
    }
    offset += size;
    out = out.subspan(size);
  }
  return true;
}

// A file can change twice within one tick of its timestamps. On tmpfs a store
// into a page that was first read changes no timestamp at all.
bool IsSettled(const FileVersion& version) {
  using namespace std::chrono_literals;
  struct statfs system {};
  if (version.check != FileCheck::kTimes &&
      (version.check != FileCheck::kEvents ||
       ::fstatfs(version.fd->get(), &system) != 0 ||
       system.f_type == TMPFS_MAGIC)) {
    return false;
  }
  const Nanos changed(version.identity.ctime_ns);
  // Reproducible container images have no timestamps, and the next one that is
  // mounted gets the same device number.
  if (changed <= 1s) {
    return false;
  }
  const Nanos tick = changed % 1s == 0s ? 2s : Nanos(20ms);
  return std::chrono::abs(std::chrono::system_clock::now().time_since_epoch() -
                          changed) > tick;
}

}  // namespace

std::optional<std::uint64_t> DigestOf(int fd, const MemoryRun& range) {
  std::array<std::byte, 16 * kPageSize> buffer{};
  std::uint64_t digest = 0;
  for (std::uint64_t at = 0; at < range.size; at += buffer.size()) {
    const auto part =
        std::span(buffer).first(std::min(buffer.size(), range.size - at));
    if (!ReadWithHoles(fd, range.address + at, part)) {
      return std::nullopt;
    }
    digest = XXH3_64bits_withSeed(part.data(), part.size(), digest);
  }
  return digest;
}

std::uint32_t FileVersions::NewNumber() {
  static std::uint32_t last = 0;
  return ++last;
}

std::shared_ptr<FileVersion> FileVersions::FindCurrent(
    const FileIdentity& now) {
  if (watch_ != nullptr) {
    watch_->Look();
  }
  CheckContents();
  for (auto [at, end] = entries_.equal_range(now); at != end; ++at) {
    auto version = at->second.version.lock();
    if (!version || version->is_stale) {
      continue;
    }
    // A file whose writers have gone gets a new version with a cheaper check.
    if (version->check == FileCheck::kTimes
            ? version->is_settled
            : version->check == FileCheck::kEvents ||
                  HasWriters(*version->fd)) {
      return version;
    }
  }
  return nullptr;
}

FileCheck FileVersions::BeginChecks(FileVersion& version,
                                    const std::string& path) {
  const UniqueFd& file = *version.fd;
  // A user has only 128 inotify instances, so a job that maps nothing but
  // software takes none.
  const bool is_users =
      ::geteuid() != 0 &&
      StatFile(file.get()).value_or(FileStat()).owner == ::geteuid();
  if ((IsSystemPath(path) && !is_users) || (IsElf(file) && !HasWriters(file))) {
    return FileCheck::kTimes;
  }
  auto on_event = [this, &version](FileWatch::What what) {
    if (!version.is_stale &&
        (what == FileWatch::What::kWritten || HasWriters(*version.fd))) {
      MarkStale(version);
    }
  };
  // The watch comes first, or a writer could slip in between.
  auto watched = watch_ != nullptr
                     ? watch_->Watch(file, on_event).value_or(nullptr)
                     : nullptr;
  if (watched && !HasWriters(file)) {
    version.watched = std::move(watched);
    return FileCheck::kEvents;
  }
  return FileCheck::kContents;
}

Result<std::shared_ptr<const FileVersion>> FileVersions::Acquire(
    UniqueFd fd, const std::string& path) {
  SSI_ASSIGN(const FileIdentity before, IdentifyFile(fd.get()));
  if (auto current = FindCurrent(before)) {
    return current;
  }
  auto version = std::make_shared<FileVersion>();
  version->fd = std::make_shared<const UniqueFd>(std::move(fd));
  version->check = BeginChecks(*version, path);
  SSI_ASSIGN(version->identity, IdentifyFile(version->fd->get()));
  const FileIdentity& identity = version->identity;
  if (version->check == FileCheck::kContents &&
      identity.size > kMaxComparedSize) {
    version->check = FileCheck::kImpossible;
  } else if (version->check == FileCheck::kContents) {
    version->digest =
        DigestOf(version->fd->get(), {0, identity.size}).value_or(0);
    compared_.push_back(version);
  }
  version->is_settled = IsSettled(*version);
  version->number =
      version->is_settled
          ? settled_numbers_.emplace(identity, NewNumber()).first->second
          : NewNumber();
  entries_.emplace(identity,
                   Entry{version, version->number, version->is_settled});
  const std::scoped_lock lock(mutex_);
  sources_[version->number] = {version->fd, version->check == FileCheck::kTimes
                                                ? std::nullopt
                                                : std::optional(identity)};
  return version;
}

void FileVersions::MarkStale(FileVersion& version) {
  if (!std::exchange(version.is_stale, true)) {
    settled_numbers_.erase(version.identity);
    on_stale_(version.number);
  }
}

void FileVersions::CheckContents() {
  std::erase_if(compared_, [this](const auto& weak) {
    const auto version = weak.lock();
    if (version && (DiffersFrom(*version->fd, version->identity) ||
                    DigestOf(version->fd->get(), {0, version->identity.size}) !=
                        version->digest)) {
      MarkStale(*version);
    }
    return !version || version->is_stale;
  });
}

bool FileVersions::CheckTimes() {
  std::erase_if(entries_, [this](const auto& item) {
    const auto& [identity, entry] = item;
    const auto version = entry.version.lock();
    if (version && DiffersFrom(*version->fd, identity)) {
      MarkStale(*version);
    } else if (!version && !entry.is_settled) {
      on_stale_(entry.number);
    }
    return !version;
  });
  const std::scoped_lock lock(mutex_);
  std::erase_if(sources_,
                [](const auto& item) { return item.second.fd.expired(); });
  return !entries_.empty();
}

bool FileVersions::Source::HasChanged() const {
  const auto file = fd.lock();
  return file && identity && DiffersFrom(*file, *identity);
}

std::optional<FileVersions::Source> FileVersions::FindSource(
    std::uint32_t version) const {
  const std::scoped_lock lock(mutex_);
  const auto found = sources_.find(version);
  return found == sources_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace ssi
