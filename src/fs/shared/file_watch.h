// Wrapper around inotify(7) that reports when any process on this node opens or
// writes a watched file. HomeCache and FileVersions use it to invalidate the
// copies on remote nodes.
#ifndef SSI_FS_SHARED_FILE_WATCH_H_
#define SSI_FS_SHARED_FILE_WATCH_H_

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

// Owner:   the job's ChangeMonitor.
// Threads: event loop thread only.
class FileWatch {
 public:
  // kWritten is also the last event of a file that is removed or unmounted.
  enum class What : std::uint8_t { kOpened, kWritten };
  using Tell = std::function<void(What)>;
  // Releasing this handle cancels the watch.
  using Watched = std::shared_ptr<const Tell>;
  static constexpr std::uint32_t kMask = IN_OPEN | IN_MODIFY | IN_CLOSE_WRITE;

  explicit FileWatch(Loop& loop) : loop_(loop) {}

  // Watches an open file. `tell` is called from the event loop and from Look().
  Result<Watched> Watch(const UniqueFd& file, Tell tell);
  // Delivers all pending events now.
  void Look();
  // Removes the watches that nobody holds any more, and the instance with the
  // last of them.
  void Prune();
  // Whether the user's limit of inotify instances has prevented a watch.
  [[nodiscard]] bool LacksInstance() const { return refused_at_.has_value(); }

 private:
  Status Begin();
  void ReadEvents();
  void Hear(int file, std::uint32_t events);

  Loop& loop_;
  UniqueFd events_;
  std::optional<Nanos> refused_at_;
  std::optional<ReadWatch> readable_;
  // By inotify watch descriptor.
  std::map<int, std::vector<std::weak_ptr<const Tell>>> files_;
};

}  // namespace ssi

#endif  // SSI_FS_SHARED_FILE_WATCH_H_
