#include "fs/away/local_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "fs/away/home_file_fetcher.h"

namespace ssi {

namespace {

// For larger files, the mapped range is fetched instead of reading the whole
// file to compare hashes.
constexpr std::uint64_t kMaxHashedSize = std::uint64_t{256} << 20;

bool Covers(const std::vector<MemoryRun>& filled, const MemoryRun& needed) {
  return std::any_of(filled.begin(), filled.end(), [&](const MemoryRun& run) {
    return run.address <= needed.address &&
           needed.address + needed.size <= run.address + run.size;
  });
}

}  // namespace

LocalFiles::Identity LocalFiles::IdentityOf(const MappedFile& file) {
  return {file.path,     file.device,   file.inode,   file.size,
          file.mtime_ns, file.ctime_ns, file.version, file.shared};
}

Result<UniqueFd> LocalFiles::OpenIdentical(const MappedFile& file) {
  if (MayBeShared(directories_, file.path) && !file.shared && file.inode != 0 &&
      file.check < FileCheck::kContents) {
    auto same = OpenShared(directories_, file.path, file.inode, O_RDONLY);
    if (same) {
      return same;
    }
  }
  if (file.sha256.empty() || file.shared) {
    return Fail(ErrorCode::kUnsupported, "the home node has no hash for it");
  }
  SSI_ASSIGN(UniqueFd fd, Open(file.path, O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(FileIdentity identity, IdentifyFile(fd.get()));
  if (identity.size != file.size) {
    return Fail(ErrorCode::kUnsupported, "the size differs");
  }
  SSI_ASSIGN(std::string hash, hashes_.HashOf(fd.get(), kMaxHashedSize));
  if (hash != file.sha256) {
    return Fail(ErrorCode::kUnsupported, "the contents differ");
  }
  return fd;
}

void LocalFiles::UseHome(HomeFileFetcher* home, NodeCache* cache) {
  cache_ = cache;
  home_ = home;
  serves_ = false;
  std::erase_if(entries_, [](const auto& one) {
    return one.second.source == Source::kServed;
  });
  stale_.clear();
}

Result<UniqueFd> LocalFiles::OpenServed(const MappedFile& file) {
  // A smaller file is fetched whole as quickly as a few of its pages on demand.
  constexpr std::uint64_t kMinServedSize = std::uint64_t{1} << 20;
  return serves_ && file.inode != 0 && file.size >= kMinServedSize
             ? home_->ServeMapped(file)
             : Fail(ErrorCode::kUnsupported, "not worth it");
}

Result<LocalFiles::Entry> LocalFiles::MakeEntry(const MappedFile& file) {
  SharedDirectories coherent = directories_;  // static ones too
  std::erase_if(coherent, [](const auto& one) { return one.shows_late; });
  if (file.inode != 0 && MayBeShared(coherent, file.path) &&
      !file.path.ends_with(" (deleted)")) {
    auto itself = OpenShared(coherent, file.path, file.inode, O_RDONLY);
    if (itself) {
      return Entry{Source::kSameFile, *std::move(itself)};
    }
    // The mount also shows file systems that this node does not offer.
    if (file.check != FileCheck::kTimes &&
        !InnermostDirectory(coherent, file.path)->IsInMount()) {
      // Home relies on this node mapping the file itself, not a copy.
      return Fail(itself.error().code,
                  "cannot open a mapped file in a shared directory: {}",
                  itself.error().message);
    }
  }
  if (file.check == FileCheck::kImpossible) {
    return Fail(ErrorCode::kUnsupported,
                "it has a private mapping of {}, a large file that may be open "
                "for writing",
                file.path);
  }
  if (auto twin = OpenIdentical(file)) {
    return Entry{Source::kIdenticalCopy, *std::move(twin)};
  }
  if (auto served = OpenServed(file)) {
    return Entry{Source::kServed, *std::move(served)};
  }
  Entry entry;
  SSI_ASSIGN(entry.fd, MakeMemFd("ssi-file"));
  if (::ftruncate(entry.fd.get(), static_cast<off_t>(file.size)) != 0) {
    return FailErrno(errno, "memory for a file of {} bytes", file.size);
  }
  if (file.in_maps.shared) {
    SSI_ASSIGN(entry.read_only,
               Open(fmt::format("/proc/self/fd/{}", entry.fd.get()), O_RDONLY));
  }
  return entry;
}

Result<bool> LocalFiles::Prepare(const MappedFile& file,
                                 const std::vector<MemoryRun>& needed) {
  if (file.at_home) {
    return true;
  }
  Identity identity = IdentityOf(file);
  auto known = entries_.find(identity);
  if (known == entries_.end()) {
    SSI_ASSIGN(Entry entry, MakeEntry(file));
    known = entries_.emplace(identity, std::move(entry)).first;
  }
  const Entry& entry = known->second;
  return entry.source != Source::kMemory ||
         std::all_of(needed.begin(), needed.end(), [&](const MemoryRun& run) {
           return Covers(entry.filled, run);
         });
}

bool LocalFiles::Partial(const MappedFile& file) const {
  auto known = entries_.find(IdentityOf(file));
  return known != entries_.end() && known->second.source == Source::kMemory;
}

bool LocalFiles::IsServed(const MappedFile& file) const {
  auto known = entries_.find(IdentityOf(file));
  return known != entries_.end() && known->second.source == Source::kServed;
}

const UniqueFd* LocalFiles::Find(const MappedFile& file) const {
  auto known = entries_.find(IdentityOf(file));
  return known == entries_.end() ? nullptr : &known->second.fd;
}

const UniqueFd* LocalFiles::FindToMap(const MappedFile& file) const {
  auto known = entries_.find(IdentityOf(file));
  if (known == entries_.end()) {
    return nullptr;
  }
  const Entry& entry = known->second;
  return entry.read_only.valid() ? &entry.read_only : &entry.fd;
}

Status LocalFiles::WriteAt(int fd, std::uint64_t offset,
                           std::span<const std::byte> data) {
  while (!data.empty()) {
    ssize_t n =
        ::pwrite(fd, data.data(), data.size(), static_cast<off_t>(offset));
    if (n <= 0) {
      return FailErrno(n < 0 ? errno : EIO, "write a memory file");
    }
    data = data.subspan(static_cast<std::size_t>(n));
    offset += static_cast<std::uint64_t>(n);
  }
  return {};
}

void LocalFiles::Filled(const MappedFile& file,
                        const std::vector<MemoryRun>& needed) {
  auto known = entries_.find(IdentityOf(file));
  if (known != entries_.end() && known->second.source == Source::kMemory) {
    auto& filled = known->second.filled;
    filled.insert(filled.end(), needed.begin(), needed.end());
  }
}

LocalFiles::Pin LocalFiles::PinOf(const MappedFile& file) const {
  const auto known = entries_.find(IdentityOf(file));
  return known == entries_.end() ? nullptr : known->second.pin;
}

// An open file in a shared directory would keep its blocks after an unlink.
void LocalFiles::Trim() {
  constexpr std::size_t kMaxCached = 1024;
  const bool is_full = entries_.size() > kMaxCached;
  std::erase_if(entries_, [&](const auto& item) {
    const auto& [identity, entry] = item;
    return entry.pin.use_count() == 1 &&
           (is_full || identity.inode == 0 ||
            stale_.contains(identity.version) ||
            (entry.source <= Source::kIdenticalCopy &&
             MayBeShared(directories_, identity.path)));
  });
}

void LocalFiles::MarkStale(std::uint32_t version) {
  stale_.insert(version);
  Trim();
}

bool LocalFiles::IsStale(const MappedFile& file) const {
  if (!stale_.contains(file.version)) {
    return false;
  }
  const auto known = entries_.find(IdentityOf(file));
  return known != entries_.end() && known->second.source != Source::kSameFile;
}

}  // namespace ssi
