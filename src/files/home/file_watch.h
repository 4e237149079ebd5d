#ifndef SSI_FILES_HOME_FILE_WATCH_H_
#define SSI_FILES_HOME_FILE_WATCH_H_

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

  explicit FileWatch(Loop& loop) : loop_(loop), again_(loop) {}

  // `file` is open on it. `tell` comes from the loop, and from Look.
  Result<Watched> Watch(const UniqueFd& file, Tell tell);
  // The same of one that a process elsewhere has mapped. No event tells what is
  // written by a mapping, so it counts as written with each look, and every
  // second, while somebody has it open to write.
  Result<Watched> WatchMapped(std::shared_ptr<const UniqueFd> file, Tell tell);
  // Tells at once of all that has been done until now.
  void Look();

 private:
  Status Begin();
  // inotify's number for it.
  Result<int> Add(const UniqueFd& file, const Watched& watched);
  void ReadEvents();
  void Hear(int file, std::uint32_t events);
  void LookForWriters(int file);
  void TellOfWriters();
  void LookAgain();

  Loop& loop_;
  UniqueFd events_;
  std::optional<ReadWatch> readable_;
  struct Mapped {
    int number = 0;  // inotify's
    std::shared_ptr<const UniqueFd> file;
    std::weak_ptr<const Tell> tell;
    bool open_to_write = false;
  };
  std::vector<Mapped> mapped_;
  Timer again_;
  std::map<int, std::vector<std::weak_ptr<const Tell>>> files_;  // by inotify's
                                                                 // numbers
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_FILE_WATCH_H_
