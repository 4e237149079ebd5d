#ifndef SSI_FILES_HOME_PAGE_GIVER_H_
#define SSI_FILES_HOME_PAGE_GIVER_H_

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>

#include "base/unique_fd.h"
#include "migration/file_pages.h"

namespace ssi {

// The files of home that processes in a camp have mapped, for their pages: kept
// open for as long as the camp stands.
//
// Owner:   the camp's link, and the work on its connection.
// Threads: any.
class PageGiver {
 public:
  // null: nobody has it mapped any more.
  void Give(std::uint32_t file, std::shared_ptr<const UniqueFd> descriptor);
  // migration::ReadPages. Waits for disks.
  std::int64_t Read(const migration::WantedPages& wanted,
                    std::span<std::byte> into);

 private:
  std::mutex mutex_;
  std::condition_variable given_;
  std::map<std::uint32_t, std::shared_ptr<const UniqueFd>> files_;  // guarded
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_PAGE_GIVER_H_
