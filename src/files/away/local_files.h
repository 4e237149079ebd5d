#ifndef SSI_FILES_AWAY_LOCAL_FILES_H_
#define SSI_FILES_AWAY_LOCAL_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/hash_cache.h"
#include "fs/shared_directories.h"
#include "process/image.h"
#include "process/memory/memory.h"

namespace ssi {

class HomeBytes;

// Files of this node that have the bytes of mapped home files: this node's own
// where size and SHA-256 agree, else memory files that home fills, or large
// ones that are served as they are touched. Kept for the next hops of the same
// job, so that bytes travel once.
//
// Owner:   the guest supervisor.
// Threads: the loop's; WriteAt also from a bulk thread.
class LocalFiles {
 public:
  // `directories`: those that this node sees as home does.
  LocalFiles(HashCache& hashes, const SharedDirectories& directories)
      : hashes_(hashes), directories_(directories) {}

  // In place of any before: what that has served is of no use any more.
  void UseHome(HomeBytes* home);
  // Large files are fetched as they are touched.
  void ServeLarge() { serves_ = true; }
  [[nodiscard]] HomeBytes& home() const { return *home_; }

  // Finds or makes the file for `file`, of which the ranges `needed` (offset
  // and size) must be readable. True: its bytes are there already.
  Result<bool> Prepare(const MappedFile& file,
                       const std::vector<MemoryRun>& needed);
  // False where a file that was prepared has all its bytes here in any case.
  [[nodiscard]] bool Partial(const MappedFile& file) const;
  // Whether the pages of a prepared file are fetched when they are touched.
  [[nodiscard]] bool IsServed(const MappedFile& file) const;
  // Of a file that was prepared.
  [[nodiscard]] const UniqueFd* Find(const MappedFile& file) const;
  // The same for a guest to map: what is shared at home cannot be written.
  [[nodiscard]] const UniqueFd* FindToMap(const MappedFile& file) const;
  // Bytes of a file that Prepare said are missing.
  static Status WriteAt(int fd, std::uint64_t offset,
                        std::span<const std::byte> data);
  // After all that `needed` named has been written.
  void Filled(const MappedFile& file, const std::vector<MemoryRun>& needed);
  // Keeps a prepared file from being evicted.
  using Pin = std::shared_ptr<const void>;
  [[nodiscard]] Pin PinOf(const MappedFile& file) const;
  // Evicts unpinned files that are not worth caching.
  void Trim();

  void MarkStale(std::uint32_t version);
  // Whether what this node has of a prepared file may differ from home's.
  [[nodiscard]] bool IsStale(const MappedFile& file) const;

 private:
  // What makes two home files the same bytes: not the id, which is new for
  // each process.
  struct Identity {
    std::string path;
    std::uint64_t device;
    std::uint64_t inode;
    std::uint64_t size;
    std::int64_t mtime_ns;
    std::int64_t ctime_ns;
    std::uint32_t version;
    bool shared;
    auto operator<=>(const Identity&) const = default;
  };
  enum class Source : std::uint8_t {
    kItself,  // the same file as at home, in a coherent shared folder
    kTwin,    // a file of this node with the same contents
    kServed,  // pages come by FUSE when they are touched
    kMemory,  // a memfd that home fills
  };
  struct Entry {
    Source source = Source::kMemory;
    UniqueFd fd;
    UniqueFd read_only{};  // of one that is shared at home
    std::vector<MemoryRun> filled{};
    Pin pin = std::make_shared<char>();
  };

  static Identity IdentityOf(const MappedFile& file);
  Result<Entry> MakeEntry(const MappedFile& file);
  Result<UniqueFd> OpenIdentical(const MappedFile& file);

  Result<UniqueFd> OpenServed(const MappedFile& file);

  HomeBytes* home_ = nullptr;  // while there is a camp
  bool serves_ = false;
  HashCache& hashes_;
  const SharedDirectories& directories_;
  std::map<Identity, Entry> entries_;
  std::set<std::uint32_t> stale_;  // versions
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_LOCAL_FILES_H_
