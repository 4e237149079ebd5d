#include "files/away/local_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "files/away/home_bytes.h"

namespace ssi {

namespace {

// Larger files are fetched in the part that is mapped rather than read whole
// to be compared.
constexpr std::uint64_t kMostHashed = std::uint64_t{256} << 20;

bool Covers(const std::vector<MemoryRun>& filled, const MemoryRun& needed) {
  return std::any_of(filled.begin(), filled.end(), [&](const MemoryRun& run) {
    return run.address <= needed.address &&
           needed.address + needed.size <= run.address + run.size;
  });
}

}  // namespace

LocalFiles::Identity LocalFiles::IdentityOf(const MappedFile& file) {
  bool kept = file.inode == 0;
  return {file.path,     file.device,   file.inode,         file.size,
          file.mtime_ns, file.ctime_ns, kept ? file.id : 0, file.shared};
}

Result<UniqueFd> LocalFiles::OpenIdentical(const MappedFile& file) {
  if (MayBeShared(folders_, file.path) && !file.shared && file.inode != 0) {
    auto same = OpenShared(folders_, file.path, file.inode, O_RDONLY);
    if (same) {
      return same;
    }
  }
  if (file.sha256.empty() || file.shared) {
    return Fail(ErrorCode::kUnsupported, "home does not know its hash");
  }
  SSI_ASSIGN(UniqueFd fd, Open(file.path, O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(FileIdentity identity, IdentifyFile(fd.get()));
  if (identity.size != file.size) {
    return Fail(ErrorCode::kUnsupported, "another size");
  }
  SSI_ASSIGN(std::string hash, hashes_.HashOf(fd.get(), kMostHashed));
  if (hash != file.sha256) {
    return Fail(ErrorCode::kUnsupported, "other contents");
  }
  return fd;
}

void LocalFiles::UseHome(HomeBytes* home) {
  home_ = home;
  serves_ = false;
  std::erase_if(entries_, [](const auto& one) { return one.second.served; });
}

Result<UniqueFd> LocalFiles::OpenServed(const MappedFile& file) {
  // Of a smaller one all is there as soon as some of its pages would be.
  constexpr std::uint64_t kLeast = std::uint64_t{1} << 20;
  return serves_ && file.inode != 0 && file.size >= kLeast
             ? home_->ServeMapped(file)
             : Fail(ErrorCode::kUnsupported, "not worth it");
}

Result<bool> LocalFiles::Prepare(const MappedFile& file,
                                 const std::vector<MemoryRun>& needed) {
  if (file.at_home) {
    return true;
  }
  Identity identity = IdentityOf(file);
  auto known = entries_.find(identity);
  if (known == entries_.end()) {
    Entry entry;
    if (auto same = OpenIdentical(file)) {
      entry.fd = *std::move(same);
      entry.whole = true;
    } else if (auto served = OpenServed(file)) {
      entry.fd = *std::move(served);
      entry.whole = true;
      entry.served = true;
    } else {
      SSI_ASSIGN(entry.fd, MakeMemFd("ssi-file"));
      if (::ftruncate(entry.fd.get(), static_cast<off_t>(file.size)) != 0) {
        return FailErrno(errno, "memory for a file of {} bytes", file.size);
      }
      if (file.in_maps.shared) {
        SSI_ASSIGN(
            entry.read_only,
            Open(fmt::format("/proc/self/fd/{}", entry.fd.get()), O_RDONLY));
      }
    }
    known = entries_.emplace(identity, std::move(entry)).first;
  }
  const Entry& entry = known->second;
  return entry.whole ||
         std::all_of(needed.begin(), needed.end(), [&](const MemoryRun& run) {
           return Covers(entry.filled, run);
         });
}

bool LocalFiles::Partial(const MappedFile& file) const {
  auto known = entries_.find(IdentityOf(file));
  return known != entries_.end() && !known->second.whole;
}

bool LocalFiles::IsServed(const MappedFile& file) const {
  auto known = entries_.find(IdentityOf(file));
  return known != entries_.end() && known->second.served;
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
  if (known != entries_.end() && !known->second.whole) {
    auto& filled = known->second.filled;
    filled.insert(filled.end(), needed.begin(), needed.end());
  }
}

void LocalFiles::ShareKept(const std::vector<MappedFile>& files) {
  for (const auto& file : files) {
    if (file.inode == 0) {
      ++more_users_[file.id];
    }
  }
}

void LocalFiles::ForgetKept(const std::vector<MappedFile>& files) {
  for (const auto& file : files) {
    if (file.inode != 0) {
      continue;
    }
    auto others = more_users_.find(file.id);
    if (others == more_users_.end()) {
      entries_.erase(IdentityOf(file));
    } else if (--others->second == 0) {
      more_users_.erase(others);
    }
  }
}

}  // namespace ssi
