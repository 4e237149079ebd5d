// The files that a file host holds for its client: open ones by their handles,
// and for a moment those that it has just looked up.
#ifndef SSI_FS_MOUNT_SERVED_FILES_H_
#define SSI_FS_MOUNT_SERVED_FILES_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "base/clock.h"
#include "base/unique_fd.h"

namespace ssi::mfs {

// A lookup and the open or stat that follows it are two calls. The file is held
// in between, so that it does not matter if somebody replaces it.
//
// Threads: any.
class ServedFiles {
 public:
  using File = std::shared_ptr<const UniqueFd>;
  static constexpr Nanos kHoldingTime = std::chrono::seconds(1);

  std::uint64_t Add(UniqueFd file);
  // These return null for what is not known.
  File Find(std::uint64_t handle);
  File FindHeld(std::uint64_t inode);
  bool Close(std::uint64_t handle);

  void Hold(std::uint64_t inode, File file, Nanos now);
  void Release(std::uint64_t inode);
  // Lets go of those that were looked up before `time`. Returns whether any
  // are left.
  bool ReleaseHeld(Nanos time);

 private:
  struct Held {
    std::uint64_t inode = 0;
    File file;
    Nanos since{};
  };

  std::mutex mutex_;  // guards all
  std::map<std::uint64_t, File> open_;
  std::deque<Held> held_;  // oldest first
  // Starts at random, so that a handle from a previous file host fails with
  // EBADF instead of naming another file.
  std::uint64_t last_ = RandomId() / 2;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_SERVED_FILES_H_
