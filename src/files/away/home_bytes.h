#ifndef SSI_FILES_AWAY_HOME_BYTES_H_
#define SSI_FILES_AWAY_HOME_BYTES_H_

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
#include "files/away/file_server.h"
#include "files/away/page_source.h"
#include "files/away/ties.h"
#include "process/image.h"

namespace ssi {

// The bytes of home's files, for all guests of a camp. Those of a lent file,
// and of a large one that is mapped, come when the kernel here wants them;
// those of a small one before it is mapped. Files that this node has need none
// of it.
//
// Owner:   the camp. LocalFiles keeps what is mapped.
// Threads: the loop's.
class HomeBytes {
 public:
  // Home is to give the bytes of this one (WantedBytes::file).
  using Ask = std::function<void(std::uint32_t file)>;
  HomeBytes(Loop& loop, ServedSandbox& sandbox, Ask ask);
  ~HomeBytes();
  HomeBytes(const HomeBytes&) = delete;
  HomeBytes& operator=(const HomeBytes&) = delete;
  HomeBytes(HomeBytes&&) = delete;
  HomeBytes& operator=(HomeBytes&&) = delete;

  // Home gives them by this connection.
  void Use(std::shared_ptr<migration::BulkLink> link,
           const PageSource::Failed& failed) {
    pages_.Use(std::move(link), failed);
  }
  [[nodiscard]] bool Connected() const { return pages_.Connected(); }

  // Writes that part of the file into `to`, at the same offset.
  void Fill(std::uint32_t file, const MemoryRun& part,
            const std::shared_ptr<const UniqueFd>& to,
            const std::function<void(const Status&)>& done);

  // Its name at `server`. `changed` comes before any byte of a file that is not
  // what was lent.
  std::uint64_t ServeLeased(const std::shared_ptr<FileServer>& server,
                          const SharedFile& file, std::string begin,
                          std::function<void()> changed,
                          std::function<void()> closed);

  Result<UniqueFd> ServeMapped(const MappedFile& file);
  // Calls `done` once a byte of that file has come, so that the loop can read
  // its pages.
  void WhenReachable(std::uint32_t file, const std::function<void()>& done);
  // How often a page could not be fetched for this process, which does not wait
  // for a connection.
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
  ServedSandbox& sandbox_;
  Ask ask_;
  std::atomic<std::uint64_t> misses_{0};
  std::mutex mutex_;
  std::vector<Mapped> mapped_;  // guarded by mutex_
  PageSource pages_;            // whose thread uses these
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_HOME_BYTES_H_
