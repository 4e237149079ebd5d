// Client side of the file data protocol (fs/file_data.h). Fetches ranges of
// home files over a bulk connection that home establishes. Used by
// HomeFileFetcher.
#ifndef SSI_FS_AWAY_FILE_DATA_CLIENT_H_
#define SSI_FS_AWAY_FILE_DATA_CLIENT_H_

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "base/result.h"
#include "fs/away/served_file.h"
#include "fs/file_data.h"
#include "migration/bulk_link.h"

namespace ssi {

// Requests made while there is no connection wait for the next one.
//
// Runs in its own thread because the guest supervisor's event loop reads guest
// memory, and so may itself be blocked on a page.
//
// Owner:   the remote job's HomeFileFetcher.
// Threads: Ask() and Connected() on any thread, even while the event loop is
//          blocked on a page; everything else on the event loop thread.
class FileDataClient {
 public:
  // Called on the connection's thread.
  using Take = std::function<void(ServedFile::Answer, bool has_changed)>;
  // `broken` is called on the connection's thread when the connection is lost.
  explicit FileDataClient(std::function<void()> broken);
  ~FileDataClient();
  FileDataClient(const FileDataClient&) = delete;
  FileDataClient& operator=(const FileDataClient&) = delete;
  FileDataClient(FileDataClient&&) = delete;
  FileDataClient& operator=(FileDataClient&&) = delete;

  void Ask(const FileDataRequest& wanted, Take take);
  [[nodiscard]] bool Connected() const;
  // Replaces the connection. `failed` is called if it cannot be served.
  using Failed = std::function<void(const Error&)>;
  void Use(std::shared_ptr<migration::BulkLink> link, const Failed& failed);

 private:
  struct Asked {
    FileDataRequest wanted;
    Take take;
  };
  void Fetch(proto::BulkStream& stream, std::uint64_t generation);
  // Returns false if another connection has taken over.
  bool TakeRequests(std::uint64_t generation, std::deque<Asked>& out);
  void Stop();

  std::function<void()> broken_;
  std::shared_ptr<migration::BulkLink> link_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Asked> asked_;       // guarded by mutex_, as are the members below
  std::uint64_t generation_ = 0;  // generation of the current connection
  bool connected_ = false;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_FILE_DATA_CLIENT_H_
