#ifndef SSI_FILES_HOME_LENT_FILES_H_
#define SSI_FILES_HOME_LENT_FILES_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/aside.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/unique_fd.h"
#include "files/home/file_watch.h"
#include "process/image.h"
#include "process/lent_part.h"
#include "proto/session.pb.h"

namespace ssi {

// Files of this node that a process reads where it is, for as long as nobody
// has them open to write. Then home has them back.
//
// Nobody who wants to write is held up for that, as a lease would do
// (fcntl(2)): a lease only tells whether somebody has the file open to write,
// and is given back at once.
//
// There the file is opened on a FUSE mount of the camp's sandbox, which only
// the sandbox's init can reach (files/away/file_server.h,
// files/away/borrowed_files.h). By inotify home hears who else opens or changes
// it. Before anything that home says later reaches the program, its threads
// have stopped, and the number is home's.
//
// Owner:   the process's HomeFiles.
// Threads: the loop's; what may wait for a disk is done aside.
class LentFiles {
 public:
  using Send = std::function<void(const LentPart&, std::span<const std::byte>)>;
  LentFiles(Loop& loop, FileWatch& watch, Send send)
      : watch_(watch), send_(std::move(send)), aside_(loop) {}

  // Of one descriptor of the process; nothing where home has to read it, or
  // where so little of it is left that this is faster.
  static std::optional<SharedFile> Find(HostPid pid, int number);
  // Of one that was found: false where it cannot be lent after all.
  bool Lend(HostPid pid, SharedFile& file);
  // How it begins.
  void TellBegin(const SharedFile& file);
  // Which are over, to a node where the process is from now on.
  void TellOver();
  // What the node there asks.
  void OnRead(const wire::ReadLent& read);
  // The process is home.
  void TakeBack() { files_.clear(); }

 private:
  struct File {
    std::shared_ptr<const UniqueFd> descriptor;
    dev_t device = 0;
    ino_t inode = 0;
    FileWatch::Watched watched{};
    bool over = false;
  };

  void OnUse(std::uint32_t number, FileWatch::What what);
  void DropClosed(HostPid pid);
  void SayOver(std::uint32_t number) const;
  void Answer(const wire::ReadLent& read, const File& file, bool waits);
  void AnswerSeek(const wire::ReadLent& read, const File& file);

  FileWatch& watch_;
  Send send_;
  std::map<std::uint32_t, File> files_;  // by our numbers
  std::uint32_t last_ = 0;
  int refused_ = 0;              // because there were too many
  std::vector<std::byte> room_;  // for what is read: it keeps its memory
  Aside aside_;
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_LENT_FILES_H_
