// Table of the home files that a migrated process has mapped. Each stays open,
// so that it can be mapped again when the process returns, even if it has been
// renamed or deleted. Filled by StandIn::Capture and, for mmap(2) on the remote
// node, by fs/home/map_replies.h.
#ifndef SSI_FS_MAPPED_MAPPED_FILES_H_
#define SSI_FS_MAPPED_MAPPED_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/mapped/file_versions.h"
#include "fs/mapped/file_view.h"
#include "fs/mapped/kept_file.h"
#include "fs/shared/hash_cache.h"
#include "process/image.h"
#include "process/memory/vmas.h"

namespace ssi {

// Owner:   the deputy of the process; a child's deputy starts with a copy.
// Threads: event loop thread only.
class MappedFiles {
 public:
  MappedFiles() = default;
  explicit MappedFiles(std::shared_ptr<FileVersions> versions)
      : versions_(std::move(versions)) {}

  // Opens the file of a private or read-only mapping by path and returns its
  // id. Fails if it is deleted, replaced or unreadable; such a mapping is kept
  // in the stand-in.
  Result<std::uint32_t> Find(const Vma& vma, const FileView& view);
  // Adds a file that the process maps while remote. Like Find(), fails for a
  // shared mapping of a file that has writers, which counts as shared memory.
  Result<std::uint32_t> Add(UniqueFd fd, const std::string& path, bool shared);
  // Adds a mapping that stays in the stand-in; the remote gets a copy.
  std::uint32_t AddKept(const Vma& vma, KeptFile kept);
  // Like AddKept(), for shared memory, whose contents stay at home too.
  std::uint32_t AddAtHome(const Vma& vma);
  // The process has unmapped the file.
  void Remove(std::uint32_t id) { entries_.erase(id); }
  void Clear() { entries_.clear(); }
  // Clears the table, since files may have changed. The returned old table
  // keeps them open meanwhile.
  [[nodiscard]] MappedFiles StartOver();

  // The largest file that a migration compares by hash. For a larger one, the
  // mapped part is sent.
  static constexpr std::uint64_t kMaxHashedBytes = std::uint64_t{256} << 20;
  // Fills in the file's SHA-256, if available and the size is within `limit`.
  // Skips shared mappings, for which an identical file is no substitute.
  void LearnHash(std::uint32_t id, HashCache& hashes, std::uint64_t limit);

  [[nodiscard]] const MappedFile* Get(std::uint32_t id) const;
  [[nodiscard]] std::vector<const MappedFile*> All() const;
  [[nodiscard]] bool Has(std::uint64_t device, std::uint64_t inode) const;
  // Returns -1 for a kept mapping without a copy.
  [[nodiscard]] int fd(std::uint32_t id) const;

  // Whether there are kept mappings of data files, which only CheckKept can
  // watch.
  [[nodiscard]] bool HasKeptData() const;
  // Hashes those mappings in the emptied stand-in. Returns the versions that
  // have just become stale.
  std::vector<std::uint32_t> CheckKept(HostPid stand_in);
  [[nodiscard]] std::vector<std::uint32_t> StaleVersions() const;

 private:
  struct Entry {
    MappedFile file;
    std::shared_ptr<const FileVersion> version;
    MemoryRun kept{};  // the range that CheckKept reads
  };

  std::shared_ptr<FileVersions> versions_ = std::make_shared<FileVersions>();
  std::map<std::uint32_t, Entry> entries_;
};

}  // namespace ssi

#endif  // SSI_FS_MAPPED_MAPPED_FILES_H_
