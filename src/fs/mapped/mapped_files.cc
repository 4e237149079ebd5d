#include "fs/mapped/mapped_files.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/file_system_types.h"

namespace ssi {

namespace {

FileInMaps InMaps(const Vma& vma) {
  return {makedev(vma.device_major, vma.device_minor), vma.inode,
          vma.kind == Vma::Kind::kShared};
}

}  // namespace

Result<std::uint32_t> MappedFiles::Find(const Vma& vma, const FileView& view) {
  const std::string path = view.PathInside(vma.name);
  // On stacked file systems, device and inode alone are not unique.
  for (const auto& [id, entry] : entries_) {
    if (entry.file.inode != 0 && entry.file.in_maps == InMaps(vma) &&
        entry.file.path == path) {
      return id;
    }
  }
  SSI_ASSIGN(UniqueFd fd, view.OpenMapped(vma));
  SSI_ASSIGN(const std::uint32_t id,
             Add(std::move(fd), path, vma.kind == Vma::Kind::kShared));
  entries_.at(id).file.in_maps = InMaps(vma);
  return id;
}

Result<std::uint32_t> MappedFiles::Add(UniqueFd fd, const std::string& path,
                                       bool shared) {
  SSI_ASSIGN(auto version, versions_->Acquire(std::move(fd), path));
  if (shared && version->check >= FileCheck::kContents) {
    return Fail(ErrorCode::kUnsupported,
                "a shared mapping of a file that is open for writing must be "
                "created at home");
  }
  for (const auto& [id, entry] : entries_) {
    if (entry.version == version && entry.file.shared == shared &&
        entry.file.path == path) {
      return id;
    }
  }
  const std::uint32_t id = FileVersions::NewNumber();
  const FileIdentity& identity = version->identity;
  entries_[id] = {{.id = id,
                   .path = path,
                   .device = identity.device,
                   .inode = identity.inode,
                   .size = identity.size,
                   .mtime_ns = identity.mtime_ns,
                   .ctime_ns = identity.ctime_ns,
                   .sha256 = "",
                   .shared = shared,
                   .in_maps = {identity.device, identity.inode, shared},
                   .version = version->number,
                   .check = version->check},
                  version};
  return id;
}

std::uint32_t MappedFiles::AddKept(const Vma& vma, KeptFile kept) {
  auto version = std::make_shared<FileVersion>();
  const std::uint32_t id = version->number = FileVersions::NewNumber();
  version->fd = std::make_shared<const UniqueFd>(std::move(kept.bytes));
  Entry& entry = entries_[id];
  if (kept.digest) {
    entry.file.check = version->check = FileCheck::kContents;
    version->digest = *kept.digest;
    entry.kept = {vma.start, kept.end - vma.offset};
  }
  entry.file.id = entry.file.version = id;
  entry.file.path = vma.name;
  entry.file.size = kept.end;
  entry.file.in_maps = InMaps(vma);
  entry.version = std::move(version);
  return id;
}

std::uint32_t MappedFiles::AddAtHome(const Vma& vma) {
  const std::uint32_t id = AddKept(vma, {});
  MappedFile& file = entries_.at(id).file;
  file.at_home = true;
  struct statfs system {};
  file.is_mapped_alike =
      !vma.Deleted() && ::statfs(vma.name.c_str(), &system) == 0 &&
      FindFileSystemType(system).Has(FileSystemType::kCoherentMappings);
  file.shared = !vma.Has(kVmaMayWrite);
  return id;
}

MappedFiles MappedFiles::StartOver() {
  return std::exchange(*this, MappedFiles(versions_));
}

void MappedFiles::LearnHash(std::uint32_t id, HashCache& hashes,
                            std::uint64_t limit) {
  auto entry = entries_.find(id);
  if (entry == entries_.end() || !entry->second.version->is_settled ||
      entry->second.file.shared || !entry->second.file.sha256.empty()) {
    return;
  }
  if (auto hash = hashes.HashOf(entry->second.version->fd->get(), limit)) {
    entry->second.file.sha256 = *hash;
  }
}

const MappedFile* MappedFiles::Get(std::uint32_t id) const {
  auto entry = entries_.find(id);
  return entry == entries_.end() ? nullptr : &entry->second.file;
}

std::vector<const MappedFile*> MappedFiles::All() const {
  std::vector<const MappedFile*> all;
  for (const auto& [id, entry] : entries_) {
    all.push_back(&entry.file);
  }
  return all;
}

bool MappedFiles::Has(std::uint64_t device, std::uint64_t inode) const {
  return std::ranges::any_of(entries_, [&](const auto& entry) {
    const MappedFile& file = entry.second.file;
    // A file that was mapped by a removed name may still have another. Only the
    // maps identify it, and their device can differ from that of stat(2).
    return entry.second.kept.size != 0
               ? file.in_maps.inode == inode
               : file.device == device && file.inode == inode;
  });
}

bool MappedFiles::HasKeptData() const {
  return std::ranges::any_of(
      entries_, [](const auto& entry) { return entry.second.kept.size != 0; });
}

std::vector<std::uint32_t> MappedFiles::CheckKept(HostPid stand_in) {
  std::vector<std::uint32_t> changed;
  const auto memory = MemoryFile::Open(stand_in);
  for (auto& [id, entry] : entries_) {
    if (!memory || entry.kept.size == 0 || entry.version->is_stale) {
      continue;
    }
    const auto digest = DigestOf(memory->fd(), entry.kept);
    if (digest && digest != entry.version->digest) {
      auto stale = std::make_shared<FileVersion>(*entry.version);
      stale->is_stale = true;
      entry.version = std::move(stale);
      changed.push_back(entry.file.version);
    }
  }
  return changed;
}

std::vector<std::uint32_t> MappedFiles::StaleVersions() const {
  std::vector<std::uint32_t> stale;
  for (const auto& [id, entry] : entries_) {
    if (entry.version->is_stale) {
      stale.push_back(entry.file.version);
    }
  }
  return stale;
}

int MappedFiles::fd(std::uint32_t id) const {
  auto entry = entries_.find(id);
  return entry == entries_.end() ? -1 : entry->second.version->fd->get();
}

}  // namespace ssi
