// RPC client of `ssictl mount` for the files of one node: sends each
// wire::FileCall to that node's file host (file_host.h) over a pool of TLS
// connections. Called by the FUSE handlers in mount.cc.
#ifndef SSI_FS_MOUNT_FILE_HOST_CLIENT_H_
#define SSI_FS_MOUNT_FILE_HOST_CLIENT_H_

#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "fs/shared/inode_numbers.h"
#include "fs/shared/name_hash.h"
#include "proto/bulk_stream.h"
#include "proto/control.pb.h"
#include "proto/files.pb.h"

namespace ssi::mfs {

// A call blocks until its reply arrives, and has a connection to itself.
//
// Owner:   MountState.
// Threads: any.
// Errors:  the node's errno; EHOSTDOWN if the node is unreachable; EIO if it is
//          unknown whether the call was executed.
class FileHostClient {
 public:
  // Opens a new session with a file host on the node.
  using OpenSession = std::function<Result<wire::SessionOpened>()>;
  // Is told how long each call took.
  using OnWaited = std::function<void(Nanos)>;
  FileHostClient(std::string_view node, OpenSession open, OnWaited on_waited)
      : number_(HashOfName(node)),
        open_(std::move(open)),
        on_waited_(std::move(on_waited)) {}

  wire::FileAnswer Make(const wire::FileCall& call);
  // Returns the mount's number for an inode of this node.
  [[nodiscard]] std::uint64_t NumberOf(std::uint64_t inode) const {
    return UniqueInode(number_, inode);
  }

 private:
  using Connection = std::unique_ptr<proto::BulkStream>;
  wire::FileAnswer Exchange(const wire::FileCall& call);
  Result<Connection> Connect();
  Result<wire::SessionOpened> Session();
  // Returns null if no connection is idle.
  Connection TakeIdle();

  std::uint64_t number_;
  OpenSession open_;
  OnWaited on_waited_;
  std::mutex mutex_;
  std::vector<Connection> idle_;   // guarded by mutex_
  wire::SessionOpened session_;    // guarded by mutex_; no key: none
  std::uint64_t connections_ = 0;  // guarded by mutex_
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_FILE_HOST_CLIENT_H_
