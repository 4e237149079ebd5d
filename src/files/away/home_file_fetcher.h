// Fetches the contents of home files for all guests of a remote job. Connects
// FileDataClient, which receives the data, to the FUSE FileServer or to a
// memfd. Used by LeasedFiles, LocalFiles and FileMapper.
#ifndef SSI_FILES_AWAY_HOME_FILE_FETCHER_H_
#define SSI_FILES_AWAY_HOME_FILE_FETCHER_H_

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
#include "files/away/file_data_client.h"
#include "files/away/file_server.h"
#include "files/away/guest_interfaces.h"
#include "process/image.h"

namespace ssi {

// Leased files and large mapped files are fetched on demand; a small file is
// fetched before it is mapped. Files that this node has are not fetched.
//
// Owner:   the remote job. LocalFiles holds the mapped files.
// Threads: event loop thread only.
class HomeFileFetcher {
 public:
  // Asks home to start serving this file (FileDataRequest::file).
  using Ask = std::function<void(std::uint32_t file)>;
  HomeFileFetcher(Loop& loop, SandboxInterface& sandbox, Ask ask);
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

  // Adds a leased file to `server` and returns its id there. If the file has
  // changed since it was leased, `changed` runs before new data is delivered.
  std::uint64_t ServeLeased(const std::shared_ptr<FileServer>& server,
                            const SharedFile& file, std::string begin,
                            std::function<void()> changed,
                            std::function<void()> closed);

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
  FileServer::Fetch FetchOf(std::uint32_t file,
                            const std::shared_ptr<FileServer>& server,
                            std::function<void()> changed);
  void OnBroken();

  Loop& loop_;
  SandboxInterface& sandbox_;
  Ask ask_;
  std::atomic<std::uint64_t> misses_{0};
  std::mutex mutex_;
  std::vector<Mapped> mapped_;  // guarded by mutex_
  FileDataClient pages_;        // last: its thread uses the members above
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_HOME_FILE_FETCHER_H_
