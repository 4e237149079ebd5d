#ifndef SSI_STAND_IN_MAPPED_FILES_H_
#define SSI_STAND_IN_MAPPED_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/hash_cache.h"
#include "process/image.h"
#include "process/memory/vmas.h"
#include "stand_in/file_versions.h"
#include "stand_in/kept_file.h"

namespace ssi {

// The files of home that a migrated process has mapped. Each is kept open so
// that it can be mapped again when the process comes home, whatever its name is
// by then.
//
// Owner:   the deputy of the process; that of a child begins with a copy.
// Threads: the loop's.
class MappedFiles {
 public:
  MappedFiles() = default;
  explicit MappedFiles(std::shared_ptr<FileVersions> versions)
      : versions_(std::move(versions)) {}

  // The file of a private or read-only mapping, opened by its path. Fails if it
  // is deleted, replaced or not readable: such a mapping is kept in the
  // stand-in.
  Result<std::uint32_t> Find(const Vma& vma);
  // A file that the process maps while it is away. Both fail for a shared
  // mapping of a file that has writers, which is shared memory.
  Result<std::uint32_t> Add(UniqueFd fd, const std::string& path, bool shared);
  // A mapping that stays in the stand-in, and is a copy away.
  std::uint32_t AddKept(const Vma& vma, KeptFile kept);
  // The same of shared memory, whose bytes stay there, too.
  std::uint32_t AddAtHome(const Vma& vma);
  // The process has unmapped the file.
  void Remove(std::uint32_t id) { entries_.erase(id); }
  void Clear() { entries_.clear(); }
  // Forgets all, since files may have changed. The result keeps them open
  // meanwhile.
  [[nodiscard]] MappedFiles StartOver();

  // What a move compares; of a larger file the part that is mapped is sent.
  static constexpr std::uint64_t kMostHashed = std::uint64_t{256} << 20;
  // Fills in its SHA-256, if it can be had and it is not larger than `limit`.
  // Not of what is mapped shared: no other file can stand for that.
  void LearnHash(std::uint32_t id, HashCache& hashes, std::uint64_t limit);

  [[nodiscard]] const MappedFile* Get(std::uint32_t id) const;
  [[nodiscard]] std::vector<const MappedFile*> All() const;
  [[nodiscard]] bool Has(std::uint64_t device, std::uint64_t inode) const;
  // Whether the process has a shared mapping that it may write to.
  [[nodiscard]] bool HasWritableSharedMemory() const;
  // -1 for a kept one without a copy.
  [[nodiscard]] int fd(std::uint32_t id) const;

  // Whether there are kept mappings of data files, which only CheckKept can
  // watch.
  [[nodiscard]] bool HasKeptData() const;
  // Reads them in the emptied stand-in. Returns the versions that have just
  // become stale.
  std::vector<std::uint32_t> CheckKept(HostPid stand_in);
  [[nodiscard]] std::vector<std::uint32_t> StaleVersions() const;

 private:
  struct Entry {
    MappedFile file;
    std::shared_ptr<const FileVersion> version;
    MemoryRun kept{};  // what CheckKept reads
  };

  std::shared_ptr<FileVersions> versions_ = std::make_shared<FileVersions>();
  std::map<std::uint32_t, Entry> entries_;
};

}  // namespace ssi

#endif  // SSI_STAND_IN_MAPPED_FILES_H_
