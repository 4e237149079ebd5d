#ifndef SSI_FILES_HOME_FILE_LEASES_H_
#define SSI_FILES_HOME_FILE_LEASES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "base/ids.h"
#include "base/unique_fd.h"
#include "files/home/page_giver.h"
#include "fs/file_watch.h"
#include "process/image.h"
#include "proto/frame.h"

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
// files/away/leased_files.h). By inotify home hears who else opens or changes
// it. Before anything that home says later reaches the program, its threads
// have stopped, and the number is home's.
//
// Owner:   the process's HomeFiles.
// Threads: the loop's.
class FileLeases {
 public:
  using Send = std::function<void(proto::FrameType, std::uint32_t file,
                                  std::span<const std::byte>)>;
  FileLeases(FileWatch& watch, Send send)
      : watch_(watch), send_(std::move(send)) {}

  // Of one descriptor of the process; nothing where home has to read it, or
  // where so little of it is left that this is faster.
  static std::optional<SharedFile> Find(HostPid pid, int number);
  // Of one that was found: false where it cannot be lent after all.
  bool Grant(HostPid pid, SharedFile& file);
  // How it begins.
  void TellBegin(const SharedFile& file);
  // Which are over, to a node where the process is from now on.
  void TellOver();
  [[nodiscard]] GivenFile ToGive(std::uint32_t number) const;
  // Lets go of the files that the process has closed.
  void DropClosed(HostPid pid);
  // The process is home.
  void TakeBack() { files_.clear(); }

 private:
  struct File {
    std::shared_ptr<const UniqueFd> descriptor;
    FileIdentity identity;
    FileWatch::Watched watched{};
    bool over = false;
  };

  void OnUse(std::uint32_t number, FileWatch::What what);

  FileWatch& watch_;
  Send send_;
  std::map<std::uint32_t, File> files_;  // by our numbers
  int refused_ = 0;                      // because there were too many
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_FILE_LEASES_H_
