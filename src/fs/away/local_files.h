// Cache of the local files that back a guest's mappings of home files. An entry
// is a file of this node with the same size and SHA-256, a memfd filled from
// home, or, if large, a FUSE file fetched on demand. Used when a process
// arrives (remote/guest_target.cc) and by FileMapper.
#ifndef SSI_FS_AWAY_LOCAL_FILES_H_
#define SSI_FS_AWAY_LOCAL_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/shared/hash_cache.h"
#include "fs/shared/shared_directories.h"
#include "process/image.h"
#include "process/memory/memory.h"

namespace ssi {

class HomeFileFetcher;
class NodeCache;

// Entries are kept for later hops of the same job, so that data is sent once.
//
// Owner:   the guest supervisor.
// Threads: event loop thread only; WriteAt also on a bulk connection's thread.
class LocalFiles {
 public:
  // `directories` are the directories that this node shares with home.
  LocalFiles(HashCache& hashes, const SharedDirectories& directories)
      : hashes_(hashes), directories_(directories) {}

  // Replaces the data source, and drops the files that the old one served.
  void UseHome(HomeFileFetcher* home, NodeCache* cache);
  // Enables on-demand fetching of large files.
  void ServeLarge() { serves_ = true; }
  [[nodiscard]] HomeFileFetcher& home() const { return *home_; }
  [[nodiscard]] NodeCache& cache() const { return *cache_; }

  // Finds or creates the local file for `file`. `needed` lists the ranges
  // (offset and size) that must be readable. Returns true if they already are.
  Result<bool> Prepare(const MappedFile& file,
                       const std::vector<MemoryRun>& needed);
  // Whether a prepared file is a memfd, which may lack some of its data.
  [[nodiscard]] bool Partial(const MappedFile& file) const;
  // Whether the pages of a prepared file are fetched on first access.
  [[nodiscard]] bool IsServed(const MappedFile& file) const;
  // Returns the fd of a prepared file.
  [[nodiscard]] const UniqueFd* Find(const MappedFile& file) const;
  // Like Find(), for a guest to map: read-only if the mapping is shared at
  // home.
  [[nodiscard]] const UniqueFd* FindToMap(const MappedFile& file) const;
  // Writes data that Prepare() reported as missing.
  static Status WriteAt(int fd, std::uint64_t offset,
                        std::span<const std::byte> data);
  // Records that all ranges in `needed` have been written.
  void Filled(const MappedFile& file, const std::vector<MemoryRun>& needed);
  // Keeps a prepared file from being evicted.
  using Pin = std::shared_ptr<const void>;
  [[nodiscard]] Pin PinOf(const MappedFile& file) const;
  // Evicts unpinned files that are not worth caching.
  void Trim();

  void MarkStale(std::uint32_t version);
  [[nodiscard]] bool IsStale(std::uint32_t version) const {
    return stale_.contains(version);
  }
  // Whether the local copy of a prepared file may differ from home's file.
  [[nodiscard]] bool IsStale(const MappedFile& file) const;

 private:
  // Cache key for a home file's contents. MappedFile::id is not part of it,
  // since it differs for each process.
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
    kSameFile,       // the same file as at home, in a coherent shared directory
    kIdenticalCopy,  // a file of this node with the same contents
    kServed,         // pages are fetched through FUSE on first access
    kMemory,         // a memfd that home fills
  };
  struct Entry {
    Source source = Source::kMemory;
    UniqueFd fd;
    UniqueFd read_only{};  // only if the mapping is shared at home
    std::vector<MemoryRun> filled{};
    Pin pin = std::make_shared<char>();
  };

  static Identity IdentityOf(const MappedFile& file);
  Result<Entry> MakeEntry(const MappedFile& file);
  Result<UniqueFd> OpenIdentical(const MappedFile& file);

  Result<UniqueFd> OpenServed(const MappedFile& file);

  HomeFileFetcher* home_ = nullptr;  // set while the remote job exists
  NodeCache* cache_ = nullptr;       // likewise
  bool serves_ = false;
  HashCache& hashes_;
  const SharedDirectories& directories_;
  std::map<Identity, Entry> entries_;
  std::set<std::uint32_t> stale_;  // versions
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_LOCAL_FILES_H_
