#ifndef SSI_FILES_AWAY_SERVED_MAPS_H_
#define SSI_FILES_AWAY_SERVED_MAPS_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "files/away/file_server.h"
#include "files/away/local_files.h"
#include "files/away/page_source.h"
#include "files/away/ties.h"
#include "migration/bulk_link.h"
#include "process/image.h"

namespace ssi {

// Large files of home that guests map: this node's kernel has their pages once
// somebody has touched them. Files that this node has itself need none of it.
//
// Owner:   the camp. Borrows the files, which keep what is served.
// Threads: the loop's.
class ServedMaps : private LocalFiles::Source {
 public:
  // `ask`: home is to give the pages of this one (MappedFile::id).
  ServedMaps(LocalFiles& files, ServedSandbox& sandbox,
             std::function<void(std::uint32_t file)> ask);
  ~ServedMaps() override;
  ServedMaps(const ServedMaps&) = delete;
  ServedMaps& operator=(const ServedMaps&) = delete;
  ServedMaps(ServedMaps&&) = delete;
  ServedMaps& operator=(ServedMaps&&) = delete;

  // Home gives pages, by this connection.
  void Use(std::shared_ptr<migration::BulkLink> link) {
    pages_.Use(std::move(link));
  }
  // Somebody at home has written to it; it is so large now. What guests have
  // not written to themselves they see so from now on.
  void OnChanged(std::uint32_t file, std::uint64_t size);

 private:
  // ---- LocalFiles::Source ----
  Result<UniqueFd> Serve(const MappedFile& file) override;
  [[nodiscard]] std::uint64_t misses() const override { return misses_; }

  void OnBroken();

  LocalFiles& files_;
  ServedSandbox& sandbox_;
  std::function<void(std::uint32_t file)> ask_;
  struct Served {
    std::uint32_t file = 0;
    std::shared_ptr<FileServer> server;
    std::uint64_t name = 0;
    std::shared_ptr<const UniqueFd> opened{};
  };
  std::atomic<std::uint64_t> misses_{0};
  std::mutex mutex_;
  std::vector<Served> served_;  // guarded by mutex_
  PageSource pages_;            // whose thread uses these
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_SERVED_MAPS_H_
