#ifndef SSI_STAND_IN_MAPPED_FILES_H_
#define SSI_STAND_IN_MAPPED_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/hash_cache.h"
#include "process/image.h"
#include "process/vmas.h"

namespace ssi {

// The home files that a process maps privately, each kept open so that it can
// be mapped again when the process comes home, whatever its name is by then.
//
// Owner:   the deputy of the process; that of a child begins with a copy.
// Threads: the loop's.
class MappedFiles {
 public:
  // The file of a private mapping. Opens it by its path at its first sight and
  // checks that it is the same inode. kGone where that cannot be done (deleted,
  // replaced, not readable): such a mapping is kept in the stand-in. A file
  // that has changed since gets a new id: what it was is not what is mapped.
  Result<std::uint32_t> Find(const Vma& vma);
  // The regular file of a shared mapping that cannot be written to.
  Result<std::uint32_t> FindShared(const Vma& vma);
  // A file that the process mapped while it was away, shared or not; takes the
  // descriptor.
  Result<std::uint32_t> Add(UniqueFd fd, const std::string& path, bool shared);
  // A mapping that stays in the stand-in, of a file that ends at `size`.
  // `bytes`: a copy of it where it cannot be read from the stand-in's memory.
  std::uint32_t AddKept(const Vma& vma, std::uint64_t size, UniqueFd bytes);
  // The same of shared memory, whose bytes stay there, too.
  std::uint32_t AddAtHome(const Vma& vma);
  // For another file whose bytes a node may ask for.
  static std::uint32_t NewId() { return next_id_++; }
  // Forgets them all: they are new at each departure.
  void DropKept();

  // What a move compares; of a larger file the part that is mapped is sent.
  static constexpr std::uint64_t kMostHashed = std::uint64_t{256} << 20;
  // Fills in its SHA-256, if it can be had and it is not larger than `limit`.
  // Not of what is mapped shared: no other file can stand for that.
  void LearnHash(std::uint32_t id, HashCache& hashes, std::uint64_t limit);
  [[nodiscard]] const MappedFile* Get(std::uint32_t id) const;
  // Those that are not kept in the stand-in.
  [[nodiscard]] std::vector<const MappedFile*> All() const;
  // Whether the process has, or has had, a mapping of this file.
  [[nodiscard]] bool Has(std::uint64_t device, std::uint64_t inode) const;
  // Whether the process has a shared mapping that it may write to.
  [[nodiscard]] bool HasWritableSharedMemory() const;
  // For who goes on with it when the process has ended; null: there is none.
  [[nodiscard]] std::shared_ptr<const UniqueFd> ShareFile(
      std::uint32_t id) const;
  // -1 for a kept one without a copy.
  [[nodiscard]] int fd(std::uint32_t id) const;

 private:
  [[nodiscard]] std::optional<std::uint32_t> Held(const Vma& vma) const;
  Result<std::uint32_t> Current(std::uint32_t id);

  struct Entry {
    MappedFile file;
    std::shared_ptr<const UniqueFd> fd;  // also of what it has forked
  };
  // Device and inode as /proc/PID/maps shows them, and the path: on stacked
  // file systems the numbers alone are not unique.
  using Identity =
      std::tuple<std::uint32_t, std::uint32_t, std::uint64_t, std::string>;

  std::map<Identity, std::uint32_t> by_identity_;
  std::map<std::uint32_t, Entry> entries_;
  // One for all processes of the job: a node tells their kept mappings apart by
  // it (files/away/local_files.h).
  inline static std::uint32_t next_id_ = 1;
};

}  // namespace ssi

#endif  // SSI_STAND_IN_MAPPED_FILES_H_
