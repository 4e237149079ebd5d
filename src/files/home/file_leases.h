// Home side of read leases. A lease lets a remote process read a home file
// through its node's page cache. It is revoked when inotify(7) shows that the
// file has been changed or opened for writing. Used by HomeFiles.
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
#include "files/home/file_data_server.h"
#include "fs/file_watch.h"
#include "process/image.h"
#include "proto/frame.h"

namespace ssi {

// Unlike a kernel lease (fcntl(2)), these leases never block a writer. A kernel
// lease is taken only to test for writers and is released at once.
//
// The remote node opens the file on a FUSE mount in the remote job's sandbox,
// which only the sandbox's init can reach (files/away/file_server.h,
// files/away/leased_files.h). After a revocation, the program's threads are
// stopped and the fd is handed back before any later message from home reaches
// the program.
//
// Owner:   the process's HomeFiles.
// Threads: event loop thread only.
class FileLeases {
 public:
  using Send = std::function<void(proto::FrameType, std::uint32_t file,
                                  std::span<const std::byte>)>;
  FileLeases(FileWatch& watch, Send send)
      : watch_(watch), send_(std::move(send)) {}

  // Returns false if the file cannot be leased.
  bool Grant(HostPid pid, SharedFile& file);
  // Sends the first bytes of the file.
  void SendFirstBytes(const SharedFile& file);
  // Resends all revocations, to the node at which the process has arrived.
  void ResendRevocations();
  [[nodiscard]] ExportedFile FindExported(std::uint32_t lease_id) const;
  // Releases the files that the process has closed.
  void DropClosed(HostPid pid);
  // Drops all leases when the process is back at home.
  void TakeBack() { files_.clear(); }

 private:
  struct File {
    std::shared_ptr<const UniqueFd> descriptor;
    FileIdentity identity;
    FileWatch::Watched watched{};
    bool over = false;
  };

  void OnUse(std::uint32_t lease_id, FileWatch::What what);

  FileWatch& watch_;
  Send send_;
  std::map<std::uint32_t, File> files_;  // by lease id
  int refused_ = 0;  // requests refused because of kMaxLeases
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_FILE_LEASES_H_
