#ifndef SSI_FILES_AWAY_PAGE_SOURCE_H_
#define SSI_FILES_AWAY_PAGE_SOURCE_H_

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "base/result.h"
#include "files/away/served_file.h"
#include "files/file_bytes.h"
#include "migration/bulk_link.h"

namespace ssi {

// Fetches bytes of home's files, on a connection that home makes. What is asked
// for while there is none waits for the next one.
//
// In a thread of its own: the guest supervisor's loop reads the memory of its
// guests, so it can itself be who waits for a page.
//
// Owner:   the camp.
// Threads: Ask and Connected in any, also while the loop waits for such a page;
//          all else in the loop's.
class PageSource {
 public:
  // Called in the thread of the connection.
  using Take = std::function<void(ServedFile::Answer, bool has_changed)>;
  // `broken`: in that thread, too, when the connection is lost.
  explicit PageSource(std::function<void()> broken);
  ~PageSource();
  PageSource(const PageSource&) = delete;
  PageSource& operator=(const PageSource&) = delete;
  PageSource(PageSource&&) = delete;
  PageSource& operator=(PageSource&&) = delete;

  void Ask(const WantedBytes& wanted, Take take);
  [[nodiscard]] bool Connected() const;
  // Replaces the connection. `failed` is called if it cannot be served.
  using Failed = std::function<void(const Error&)>;
  void Use(std::shared_ptr<migration::BulkLink> link, const Failed& failed);

 private:
  struct Asked {
    WantedBytes wanted;
    Take take;
  };
  void Fetch(proto::BulkStream& stream, std::uint64_t turn);
  // False: another connection has taken over.
  bool TakeAsked(std::uint64_t turn, std::deque<Asked>& out);
  void Stop();

  std::function<void()> broken_;
  std::shared_ptr<migration::BulkLink> link_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Asked> asked_;  // guarded by mutex_, as are these
  std::uint64_t turn_ = 0;   // of the connection that is used
  bool connected_ = false;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_PAGE_SOURCE_H_
