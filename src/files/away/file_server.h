#ifndef SSI_FILES_AWAY_FILE_SERVER_H_
#define SSI_FILES_AWAY_FILE_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "files/away/served_file.h"

namespace ssi {

// Files that are elsewhere and stay as they are, for the processes of a sandbox
// to read: a FUSE file system, so that the kernel here keeps what was read, and
// makes their calls on it without us. libfuse speaks to the kernel, in a thread
// of its own: a call on such a file never waits for the loop.
//
// Owner:   the sandbox's owner, and who has files in it.
// Threads: the loop's.
class FileServer {
 public:
  // Wants one Reply. The loop itself can be who waits, for a page of a guest's
  // memory: so this is called by another thread, and must not wait.
  using Fetch =
      std::function<void(std::uint64_t file, const ServedFile::Question&)>;
  struct Hooks {
    Fetch fetch{};
    // Whether Replies can come now; as fetch.
    std::function<bool()> reachable{};
    // Nobody has it open any more: see RemoveIfClosed.
    std::function<void()> closed{};
  };

  // `device`: an open /dev/fuse, which has a mount.
  static Result<std::shared_ptr<FileServer>> Start(Loop& loop, UniqueFd device);
  ~FileServer();
  FileServer(const FileServer&) = delete;
  FileServer& operator=(const FileServer&) = delete;
  FileServer(FileServer&&) = delete;
  FileServer& operator=(FileServer&&) = delete;

  // The number that is its name in the mount. `begin`: its first bytes, as far
  // as they are known.
  std::uint64_t Add(std::uint64_t size, std::string begin, Hooks hooks);
  // To be called after each open: else the kernel keeps the file, and all that
  // was read of it, when nobody has it open any more.
  void OnOpened(std::uint64_t file);
  // In any thread.
  void Reply(std::uint64_t file, std::uint64_t question,
             ServedFile::Answer answer);
  // No Reply will come before the loop has done something: who is in no sandbox
  // is not to wait for it. In any thread.
  void FailOutsiders(std::uint64_t file);
  // What somebody still waits for fails.
  void Remove(std::uint64_t file);
  // False, and it stays, where somebody has opened it again meanwhile.
  bool RemoveIfClosed(std::uint64_t file);

 private:
  class Session;
  explicit FileServer(std::unique_ptr<Session> session);

  std::unique_ptr<Session> session_;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_FILE_SERVER_H_
