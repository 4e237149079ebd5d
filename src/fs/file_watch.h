#ifndef SSI_FS_FILE_WATCH_H_
#define SSI_FS_FILE_WATCH_H_

#include <sys/inotify.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Hears what is done to files of this node, by whomever (inotify(7)).
//
// Owner:   the job, one.
// Threads: the loop's.
class FileWatch {
 public:
  enum class What : std::uint8_t { kOpened, kWritten };
  using Tell = std::function<void(What)>;
  // Its end ends the watch.
  using Watched = std::shared_ptr<const Tell>;
  static constexpr std::uint32_t kMask = IN_OPEN | IN_MODIFY | IN_CLOSE_WRITE;

  explicit FileWatch(Loop& loop) : loop_(loop) {}

  // `file` is open on it. `tell` comes from the loop, and from Look.
  Result<Watched> Watch(const UniqueFd& file, Tell tell);
  // Tells at once of all that has been done until now.
  void Look();
  // Removes the watches that nobody holds any more.
  void Prune();

 private:
  Status Begin();
  void Hear(int file, std::uint32_t events);

  Loop& loop_;
  UniqueFd events_;
  std::optional<ReadWatch> readable_;
  std::map<int, std::vector<std::weak_ptr<const Tell>>> files_;  // by inotify's
                                                                 // numbers
};

}  // namespace ssi

#endif  // SSI_FS_FILE_WATCH_H_
