// Decides how a guest's calls on a file are served, and why they wait for home
// if they do. A pure function of the job, the node and the file. HomeFiles acts
// on it; `--explain`, `--stats` and `ssictl why` report it.
#ifndef SSI_FS_ROUTE_FILE_ROUTE_H_
#define SSI_FS_ROUTE_FILE_ROUTE_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/file_system_types.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

enum class FileAccess : std::uint8_t { kRead, kWrite, kLookup, kChange, kOpen };

constexpr bool IsPathAccess(FileAccess access) {
  return access >= FileAccess::kLookup;
}

// Why calls are forwarded.
enum class SlowCause : std::uint8_t {
  kNone,
  // The job and the node.
  kNoReadahead,
  kNoWriteBehind,
  kNoFuse,
  kNotShared,
  kNotOnNode,
  kOfOtherNode,
  kUndoLog,
  // The process.
  kSizeLimit,
  kSharedFdTable,
  kMapsHomeFile,
  kWatched,
  kPathState,
  // The file system.
  kFileSystemType,
  kLowSpace,
  // The file.
  kNotRegular,
  kUnlinked,
  kSmall,
  kOpenFlags,
  kOpenForWriting,
  kMapped,
  // The read cache, which learns these when it opens the file.
  kNoAttributeCache,
  kMayChange,
  kCannotWatch,
  kLibrary,
  // The call.
  kLargeWrites,
  kOpens,
  kWeaklyCoherent,
  kAbsolutePath,
  // The node, which has forwarded a call although its route is faster.
  kOrdering,
  kHandedBack,
  kNotResolved,
};

struct FileRoute {
  enum class Kind : std::uint8_t { kForwarded, kDirect, kCached, kWriteBehind };
  Kind kind = Kind::kForwarded;
  SlowCause cause = SlowCause::kNone;  // for kForwarded
  bool operator==(const FileRoute&) const = default;
};

// What holds for all files of a process on its current node.
struct RouteContext {
  bool read_cache = true;  // the job's options
  bool write_behind = true;
  bool node_has_fuse = true;
  // Why the process does not use the shared directories.
  SlowCause no_dfsa = SlowCause::kNone;
  // The same for the coherent ones only.
  SlowCause no_coherent_dfsa = SlowCause::kNone;
  // The undo log must see the writes to the file in question.
  bool records_writes = false;
  // The shared directories that the node does not see as home does.
  std::span<const std::string> refused_directories{};
  std::string_view node{};
};

struct FileFacts {
  enum class Kind : std::uint8_t {
    kRegular,
    kCommonDevice,
    kRelayedOutput,  // a pipe that the relay copies to a regular file
    kOther,
  };
  Kind kind = Kind::kRegular;
  int flags = 0;                               // of open(2)
  std::optional<SharedDirectory> directory{};  // that contains it
  bool is_of_other_node = false;               // in the mount
  bool is_recent = false;  // another NFS client may not see it yet
  // For calls on paths.
  bool needs_path_state_of_home = false;
  bool may_be_renamed = false;  // the directory, or one above it
  // The rest may take a file server to learn, and does not matter for kDirect.
  FileSystemType file_system{};
  bool is_unlinked = false;
  std::int64_t bytes_left = 0;  // after the offset
  std::uint64_t free_space = 0;
  bool has_size_limit = false;
  bool shares_fd_table = false;
  bool is_mapped = false;  // by the process, on its node
};

FileRoute RouteOf(FileAccess access, const FileFacts& file,
                  const RouteContext& context);

}  // namespace ssi

#endif  // SSI_FS_ROUTE_FILE_ROUTE_H_
