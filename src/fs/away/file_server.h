// Puts home's files into this node's page cache: a read-only FUSE file system
// exposes cached and mapped files to the processes of a sandbox. The page cache
// then serves repeated reads without the supervisor, and only a page cache miss
// goes to home. The sandbox starts it; HomeFileFetcher and NodeCache add and
// remove the files.
#ifndef SSI_FS_AWAY_FILE_SERVER_H_
#define SSI_FS_AWAY_FILE_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/away/served_file.h"

namespace ssi {

// The files must not change while they are served. libfuse runs in its own
// thread, so a call on a served file never waits for the event loop.
//
// Owner:   shared by the sandbox's owner and the objects that added files.
// Threads: event loop thread only, except where noted.
class FileServer {
 public:
  // Must lead to exactly one Reply(). Runs on another thread and must not
  // block, because the event loop itself may be waiting for a page of guest
  // memory.
  using Fetch =
      std::function<void(std::uint64_t file, const ServedFile::Question&)>;
  struct Hooks {
    Fetch fetch{};
    // Whether replies can arrive now. Same thread rules as `fetch`.
    std::function<bool()> reachable{};
    // Called when the file is no longer open anywhere; see RemoveIfClosed.
    std::function<void()> closed{};
  };

  // `device` is an open /dev/fuse that is already mounted.
  static Result<std::shared_ptr<FileServer>> Start(Loop& loop, UniqueFd device);
  ~FileServer();
  FileServer(const FileServer&) = delete;
  FileServer& operator=(const FileServer&) = delete;
  FileServer(FileServer&&) = delete;
  FileServer& operator=(FileServer&&) = delete;

  // Adds a file and returns its id, which is also its name in the mount.
  // `begin` holds its first bytes, as far as they are known.
  std::uint64_t Add(std::uint64_t size, std::string begin, Hooks hooks);
  // Must be called after each open. Otherwise the kernel keeps the inode and
  // its cached pages after the last close.
  void OnOpened(std::uint64_t file);
  // Thread-safe.
  void Reply(std::uint64_t file, std::uint64_t question,
             ServedFile::Answer answer);
  // Fails the pending reads of processes outside the sandbox. Used when no
  // reply can arrive until the event loop has run. Thread-safe.
  void FailOutsiders(std::uint64_t file);
  // Discards unread readahead beyond `limit` bytes, oldest files first.
  void TrimBuffers(std::uint64_t limit);
  // Removes the file and fails its pending requests.
  void Remove(std::uint64_t file);
  // Returns false and keeps the file if it has been reopened meanwhile.
  bool RemoveIfClosed(std::uint64_t file);

 private:
  class Session;
  explicit FileServer(std::unique_ptr<Session> session);

  std::unique_ptr<Session> session_;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_FILE_SERVER_H_
