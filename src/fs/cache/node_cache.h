// Remote side of the read cache; HomeCache is the home side. Serves each
// version of a home file as one inode of the sandbox's FUSE mount, so that all
// guests of the job share its pages and only missing ones come from home.
#ifndef SSI_FS_CACHE_NODE_CACHE_H_
#define SSI_FS_CACHE_NODE_CACHE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/away/home_file_fetcher.h"

namespace ssi {

// A version is kept until home invalidates it, so home's limit on versions
// applies here too. The kernel reclaims the pages like any others.
//
// Owner:   the remote job.
// Threads: event loop thread only.
class NodeCache {
 public:
  // `changed` is called before data is delivered that is newer than `version`.
  using Changed = std::function<void(std::uint32_t version)>;
  NodeCache(SandboxInterface& sandbox, HomeFileFetcher& home, Changed changed)
      : sandbox_(sandbox),
        home_(home),
        changed_(std::make_shared<const Changed>(std::move(changed))) {}
  ~NodeCache() { Clear(); }
  NodeCache(const NodeCache&) = delete;
  NodeCache& operator=(const NodeCache&) = delete;

  // Stores the first bytes of the version that is opened next.
  void SetFirstBytes(std::uint32_t version, std::span<const std::byte> bytes);
  // Returns a new open file description.
  Result<UniqueFd> Open(std::uint32_t version, std::uint64_t size);
  // Frees the pages once no guest has the version open.
  void Evict(std::uint32_t version);

 private:
  struct Entry {
    std::uint64_t name = 0;  // in the FileServer
    std::shared_ptr<std::atomic<std::uint64_t>> opens;
    UniqueFd pin{};  // keeps the inode, and so its pages
  };

  Entry Serve(std::uint32_t version, std::uint64_t size);
  void OnClosed(std::uint32_t version);
  void Clear();

  SandboxInterface& sandbox_;
  HomeFileFetcher& home_;
  std::shared_ptr<const Changed> changed_;
  std::shared_ptr<FileServer> server_;
  std::map<std::uint32_t, Entry> entries_;  // by version
  std::pair<std::uint32_t, std::string> first_bytes_;
};

}  // namespace ssi

#endif  // SSI_FS_CACHE_NODE_CACHE_H_
