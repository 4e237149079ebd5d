// Fetches the contents of home files for all guests of a remote job. Connects
// FileDataClient, which receives the data, to the FUSE FileServer or to a
// memfd. Used by NodeCache, LocalFiles and FileMapper.
#ifndef SSI_FS_AWAY_HOME_FILE_FETCHER_H_
#define SSI_FS_AWAY_HOME_FILE_FETCHER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/away/file_data_client.h"
#include "fs/away/file_server.h"
#include "fs/away/guest_interfaces.h"
#include "process/image.h"

namespace ssi {

// Cached files and large mapped files are fetched on demand; a small file is
// fetched before it is mapped. Files that this node has are not fetched.
//
// Owner:   the remote job. LocalFiles holds the mapped files.
// Threads: event loop thread only.
class HomeFileFetcher {
 public:
  HomeFileFetcher(Loop& loop, SandboxInterface& sandbox);
  ~HomeFileFetcher();
  HomeFileFetcher(const HomeFileFetcher&) = delete;
  HomeFileFetcher& operator=(const HomeFileFetcher&) = delete;
  HomeFileFetcher(HomeFileFetcher&&) = delete;
  HomeFileFetcher& operator=(HomeFileFetcher&&) = delete;

  // Sets the connection on which home sends the data.
  void Use(std::shared_ptr<migration::BulkLink> link,
           const FileDataClient::Failed& failed) {
    pages_.Use(std::move(link), failed);
  }
  [[nodiscard]] bool Connected() const { return pages_.Connected(); }

  // Copies `part` of the file into `to`, at the same offset.
  void Fill(std::uint32_t file, const MemoryRun& part,
            const std::shared_ptr<const UniqueFd>& to,
            const std::function<void(const Status&)>& done);

  struct Source {
    std::uint32_t version = 0;
    std::weak_ptr<FileServer> server;
    // The rest is for the read cache. If the file is no longer that version,
    // `changed` runs on the event loop before the data is delivered.
    std::function<void()> changed{};
    std::shared_ptr<const std::atomic<std::uint64_t>> opens{};  // so far
  };
  FileServer::Fetch FetchOf(Source source);

  Result<UniqueFd> ServeMapped(const MappedFile& file);
  // Calls `done` once a byte of the file has arrived, which shows that the
  // event loop can read its pages.
  void WhenReachable(std::uint32_t file, const std::function<void()>& done);
  // Counts the page fetches that failed for the supervisor itself, which does
  // not wait for a connection.
  [[nodiscard]] std::uint64_t misses() const { return misses_; }

 private:
  struct Mapped {
    std::shared_ptr<FileServer> server;
    std::uint64_t name = 0;
  };
  void Fetch(const Source& source, std::uint64_t name,
             const ServedFile::Question& question);
  void OnBroken();

  Loop& loop_;
  SandboxInterface& sandbox_;
  std::atomic<std::uint64_t> misses_{0};
  std::mutex mutex_;
  std::vector<Mapped> mapped_;  // guarded by mutex_
  FileDataClient pages_;        // last: its thread uses the members above
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_HOME_FILE_FETCHER_H_
