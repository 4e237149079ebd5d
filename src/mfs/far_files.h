#ifndef SSI_MFS_FAR_FILES_H_
#define SSI_MFS_FAR_FILES_H_

#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "mfs/file_numbers.h"
#include "proto/bulk_stream.h"
#include "proto/control.pb.h"
#include "proto/files.pb.h"

namespace ssi::mfs {

// The files of one node, for this process. Each call waits for its answer, and
// has a connection of its own while it does.
//
// Owner:   the mount.
// Threads: any.
// Errors:  of the node, as errno; EHOSTDOWN where it cannot be reached, EIO
//          where it is not known whether the call was made.
class FarFiles {
 public:
  // A new session with the node's files.
  using OpenSession = std::function<Result<wire::SessionOpened>()>;
  FarFiles(std::string_view node, OpenSession open)
      : number_(NumberOf(node)), open_(std::move(open)) {}

  wire::FileAnswer Make(const wire::FileCall& call);

 private:
  using Connection = std::unique_ptr<proto::BulkStream>;
  Result<Connection> Connect();
  Result<wire::SessionOpened> Session();
  // Null: none waits.
  Connection TakeIdle();
  void Renumber(wire::FileAnswer& answer) const;

  std::uint64_t number_;
  OpenSession open_;
  std::mutex mutex_;
  std::vector<Connection> idle_;   // guarded by mutex_
  wire::SessionOpened session_;    // guarded by mutex_; without key: none
  std::uint64_t connections_ = 0;  // guarded by mutex_
};

}  // namespace ssi::mfs

#endif  // SSI_MFS_FAR_FILES_H_
