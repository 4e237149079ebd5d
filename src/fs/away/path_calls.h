// Decodes a guest's path and metadata system calls (stat, access, rename, ...)
// and checks whether they stay within a shared directory (DFSA). If so, the
// guest supervisor can execute them locally (path_operations.h). Used by
// FileCalls.
#ifndef SSI_FS_AWAY_PATH_CALLS_H_
#define SSI_FS_AWAY_PATH_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "fs/away/shared_paths.h"
#include "fs/fast_path/deferred_opens.h"
#include "fs/file_table.h"
#include "supervisor/notifications.h"

namespace ssi {

// A decoded call on a path or open file in a shared directory, ready to be
// executed on this node as the same user.
struct PathCall {
  struct Made {
    std::int64_t result = 0;
    std::vector<std::byte> bytes;  // output to copy to the guest
  };
  // Returns nullopt, with no side effects, if home must execute the call after
  // all. If `waits` is set, it may block on a file server and must run on a
  // worker thread.
  std::function<std::optional<Made>()> make;
  RemoteAddr to{};  // guest address for the output
  bool waits = true;
  bool lookups_only = false;  // see SharedFileSystem::lookups_only
  bool is_static = false;
  bool is_in_mount = false;
  bool has_path = true;  // otherwise it is about an open file
};

Notification InAtForm(Notification call);  // supervisor/at_form.h
std::optional<PathCall> DecodePathCall(const Notification& call,
                                       const SharedPaths& names,
                                       const FileTable& files,
                                       const DeferredOpens& deferred);

}  // namespace ssi

#endif  // SSI_FS_AWAY_PATH_CALLS_H_
